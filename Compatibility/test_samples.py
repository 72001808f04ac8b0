"""The checks of system files, gate files and `doctor` must be able to fail. They use the samples of e857204e."""

import json
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import doctor
import input_files


class WithSamples(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        scratch = tempfile.TemporaryDirectory()
        cls.addClassCleanup(scratch.cleanup)
        cls.folder = Path(scratch.name)
        archive = Path(__file__).parent / "samples/e857204.tar.gz"
        subprocess.run(["tar", "-xzf", archive, "-C", cls.folder, "./inputs", "./doctor.json"], check=True)


class FakeProgram:
    """Refuses the files that match a pattern."""

    def __init__(self, refused="no such text", message="", starts_nodes=True):
        self.refused = refused
        self.message = message
        self.starts_nodes = starts_nodes

    def run(self, command, file, *flags, folder):
        if re.search(self.refused, (folder / file).read_text()):
            return subprocess.CompletedProcess([], 64, "", self.message)
        if self.starts_nodes and not flags:
            (folder / "variables.txt").touch()
        return subprocess.CompletedProcess([], 73 if command == "gate" else 0, "", "")


class InputFiles(WithSamples):
    def failing(self, program):
        return [fault.split()[0] for fault in input_files.check(program, self.folder / "inputs")]

    def test_accepted_files_pass(self):
        self.assertEqual(self.failing(FakeProgram()), [])

    def test_a_system_file_keeps_its_keys(self):
        self.assertEqual(self.failing(FakeProgram("not-held:")), ["systems/lock.yaml"])

    def test_a_gate_file_keeps_its_keys(self):
        self.assertEqual(self.failing(FakeProgram("resolution:")), ["gates/checks.yaml"])

    def test_a_node_keeps_its_variables(self):
        self.assertEqual(self.failing(FakeProgram(starts_nodes=False)), ["variables.yaml"])

    def test_a_key_counts_only_in_its_own_place(self):
        program = FakeProgram("(default|range)-x:", "Valid keys: default, range, nodes")
        [fault] = input_files.unused_keys(program, self.folder / "inputs/systems")
        self.assertIn("'nodes'", fault)


class Doctor(WithSamples):
    def setUp(self):
        self.released = json.loads((self.folder / "doctor.json").read_text())

    def faults_after(self, old, new):
        current = {
            command: {**output, "text": re.sub(old, new, output["text"])} for command, output in self.released.items()
        }
        self.assertNotEqual(current, self.released, old)
        return doctor.broken(self.released, current)

    def test_changes_that_monitors_dont_notice(self):
        for old, new in [
            ('"found"', '"more": 1, "found"'),
            ("none answers", "no member answers"),
            (r"slowest_read=\S+", "more=1 slowest_read=2e-05s"),
            (r'(check="latency"\}) \d', r"\1 3"),
            (r"\{cluster=", '{more="1",cluster='),
            ('"fine"', '"doubtful"'),
        ]:
            self.assertEqual(self.faults_after(old, new), [], new)

    def test_changes_that_break_monitors(self):
        for old, new in [
            (": true", ": 1"),
            ("health/1", "health/2"),
            ('"accepted"', '"ok"'),
            ('"follower"', '"replica"'),
            (': "lag"', ': "delay"'),
            ('"free disk"', '"disk"'),
            ('"fine"', '"good"'),
            ("CRITICAL", "FAILURE"),
            ("longest_lag", "lag"),
            (r"(slowest_read=\S+)s", r"\1ms"),
            (r" \| ", "\n| "),
            ("member_up", "member_alive"),
            ("member=", "node="),
            (" gauge", " counter"),
            ("health_state 3", "health_state 0"),
        ]:
            self.assertTrue(self.faults_after(old, new), new)

    def test_every_json_field_is_kept(self):
        names = {name for output in self.released.values() for name in re.findall(r'"(\w+)" :', output["text"])}
        self.assertIn("lagNanoseconds", names)
        for name in names:
            self.assertTrue(self.faults_after(f'"{name}" :', '"renamed" :'), name)

    def test_every_exit_code_is_kept(self):
        current = {command: {**output, "status": output["status"] + 1} for command, output in self.released.items()}
        self.assertEqual(len(doctor.broken(self.released, current)), len(current))
