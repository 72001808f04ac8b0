<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="merge &lt;main&gt;" tests="6" failures="2" errors="2">
  <testsuite name="costs" tests="2" failures="1" errors="0" skipped="0">
    <testcase name="raft, 3 nodes: messages_per_op == audit" classname="costs"/>
    <testcase name="raft, 3 nodes: put.bytes_per_op == baseline" classname="costs">
      <failure type="failed" message="put.bytes_per_op is 290.875, the baseline has 287">put.bytes_per_op is 290.875, the baseline has 287</failure>
    </testcase>
  </testsuite>
  <testsuite name="under &quot;load&quot; &amp; faults" tests="2" failures="1" errors="1" skipped="0">
    <testcase name="raft[batch=64], 3 nodes, synced: latency_p99 &lt;= baseline * 1.10" classname="under &quot;load&quot; &amp; faults">
      <error type="inconclusive" message="the baseline is from too different a machine (processors: 2 before, 64 now)">the baseline is from too different a machine (processors: 2 before, 64 now)</error>
    </testcase>
    <testcase name="raft[batch=64], 3 nodes, synced: verdict == correct" classname="under &quot;load&quot; &amp; faults">
      <failure type="violated" message="repetition 2: violated: read � &lt;nothing&gt;&#10;of 'x'">repetition 2: violated: read � &lt;nothing&gt;&#10;of 'x'</failure>
    </testcase>
    <system-out>the baseline's machine differs: kernel: 6.1 before, 6.6 now</system-out>
  </testsuite>
  <testsuite name="change" tests="1" failures="0" errors="0" skipped="0">
    <testcase name="raft, 3 nodes: latency_p99_ns not worse by more than 2 %" classname="change"/>
  </testsuite>
  <testsuite name="nothing" tests="1" failures="0" errors="1" skipped="0">
    <testcase name="nothing: there is something to judge" classname="nothing">
      <error type="inconclusive" message="nothing was judged">nothing was judged</error>
    </testcase>
  </testsuite>
</testsuites>
