<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="minos ci" tests="1" failures="0" errors="1" skipped="0">
    <testcase classname="minos.command" name="verdict" time="0.000"><error type="no verdict" message="minos ci has not ended">minos ci has not ended&#10;the command is still running, or it was killed</error></testcase>
  </testsuite>
</testsuites>
