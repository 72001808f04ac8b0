# Part of .gitlab-ci.yml. The variable COORDBENCH_ARCHIVE is the address of the archive that Packaging/build made.
gate:
  image: buildpack-deps:bookworm
  stage: test
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  variables:
    GIT_DEPTH: "0"
    GIT_SUBMODULE_STRATEGY: recursive
  before_script:
    - tools=$(mktemp -d)
    - curl -fsSL "$COORDBENCH_ARCHIVE" -o "$tools/coordbench.tar.gz"
    - tar -xzf "$tools/coordbench.tar.gz" -C "$tools" --strip-components=1
    - export PATH="$tools/bin:$PATH"
  script:
    # Only a pipeline of merged results has the first of these.
    - base=${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}
    - coordbench gate gate.yaml --base "git:$base" --output gate
  artifacts:
    when: always
    paths:
      - gate
    reports:
      junit: gate/junit.xml
