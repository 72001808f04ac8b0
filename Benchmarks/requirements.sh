# Prerequisites of Tests/run and Benchmarks/run. Source this file instead of running it.

fail() {
    echo "error: $*" >&2
    exit 69
}

# Whether what a Debian package provides is there, however it was installed.
is_provided() {
    case $1 in
    libjemalloc-dev) pkg-config --exists jemalloc 2>/dev/null ;;
    zlib1g-dev) [ -f /usr/include/zlib.h ] || pkg-config --exists zlib 2>/dev/null ;;
    pkg-config | redis-server | shellcheck | make | curl | git | debootstrap) command -v "$1" >/dev/null 2>&1 ;;
    redis-tools) command -v redis-cli >/dev/null 2>&1 && command -v redis-benchmark >/dev/null 2>&1 ;;
    binutils) command -v strip >/dev/null 2>&1 ;;
    python3-venv) python3 -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 10))' 2>/dev/null ;;
    *) [ "$(dpkg-query -W -f '${Status}' "$1" 2>/dev/null || true)" = "install ok installed" ] ;;
    esac
}

# Installs missing Debian packages and prints their names.
require_packages() {
    missing=
    for package in "$@"; do
        is_provided "$package" || missing="$missing $package"
    done
    [ -n "$missing" ] || return 0
    command -v apt-get >/dev/null 2>&1 || fail "install what these Debian packages provide, since there is no apt-get to do it:$missing"
    if [ "$(id -u)" -eq 0 ]; then
        as_root=
    elif command -v sudo >/dev/null 2>&1; then
        as_root=sudo
    else
        fail "these packages are needed: run 'apt-get install$missing' as root, then again"
    fi
    echo "installing$missing${as_root:+ with sudo}" >&2
    # Word splitting is wanted: a list of packages, and no sudo where none is needed.
    # shellcheck disable=SC2086
    {
        $as_root env DEBIAN_FRONTEND=noninteractive apt-get update -q >&2 &&
            $as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends $missing >&2
    } || fail "could not install$missing; install them by hand, then again"
}

# Installs Python packages into a folder of the build folder, once.
require_python() {
    require_packages python3-venv
    environment=.build/$1
    shift
    [ "$(cat "$environment/installed" 2>/dev/null || true)" != "$*" ] || return 0
    echo "installing $* into $environment" >&2
    python3 -m venv --clear "$environment" >&2 && "$environment/bin/pip" install --quiet --disable-pip-version-check "$@" >&2 ||
        fail "could not install $* from PyPI into $environment; check the network, then again"
    echo "$*" >"$environment/installed"
}

# Tests use these to check file formats independently of the code that wrote the files.
require_witnesses() {
    require_python witnesses 'hdrhistogram>=0.10,<0.11' 'jsonschema>=4,<5' 'redis>=8,<9'
}

# Checks that this is Linux, with Swift 6.2 or newer.
require_swift() {
    [ "$(uname -s)" = Linux ] || fail "coordbench runs on Linux only: it needs epoll, futexes and /proc"
    command -v swift >/dev/null 2>&1 || fail "Swift 6.2 or newer is needed and 'swift' is not in PATH: https://www.swift.org/install/linux/"
    version=$(swift --version 2>/dev/null | sed -n 's/.*Swift version \([0-9][0-9.]*\).*/\1/p' | head -n 1)
    major=${version%%.*}
    minor=${version#*.}
    minor=${minor%%.*}
    case "$major$minor" in
    '' | *[!0-9]*) fail "can't tell the version of 'swift'; 6.2 or newer is needed" ;;
    esac
    if [ "$major" -lt 6 ] || { [ "$major" -eq 6 ] && [ "$minor" -lt 2 ]; }; then
        fail "Swift 6.2 or newer is needed, this is $version: https://www.swift.org/install/linux/"
    fi
}
