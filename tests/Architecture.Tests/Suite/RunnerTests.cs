using System.Diagnostics;
using StreamCoord.TestSupport;

namespace StreamCoord.Architecture.Tests.Suite;

/// <summary>Runs the functions of <c>tests/lib</c> in a directory of their own. They must never hide a failure.</summary>
public sealed class RunnerTests : IDisposable
{
    private const string Project = "StreamCoord.Protocol.ZooKeeper.Tests";

    private readonly TemporaryDirectory _directory = new();

    public RunnerTests()
    {
        string tests = Directory.CreateDirectory(_directory.Combine($"tests/{Project}/bin/Release")).FullName;
        Directory.CreateSymbolicLink(Path.Combine(tests, "net11.0"), Path.GetDirectoryName(TestCatalog.AssemblyOf(Project))!);
        File.WriteAllText(_directory.Combine("tests/failed-seeds.txt"), "");
    }

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task AProject_ResumesWithTheTestsThatItsJournalLacks()
    {
        const string Run = "queue_tests Protocol.ZooKeeper -- -class '*.RecordTests'; run_jobs; report";
        (int code, string[] first) = await RunAsync(Run);
        string journal = _directory.Combine("results/Protocol.ZooKeeper.tsv");
        string[] lines = ReadResults();
        Assert.Equal((0, $"{lines.Length} passed, 0 failed, 0 skipped"), (code, first[^1]));
        Assert.Contains($"Tests by tier: {lines.Length} fast, 0 gate, 0 soak", first);
        string lost = lines.First(line => line.Split('\t')[4] == "1").Split('\t')[5];
        string[] kept = [.. lines.Where(line => !line.Contains(lost, StringComparison.Ordinal))];
        await File.WriteAllLinesAsync(journal, kept, TestContext.Current.CancellationToken);

        (code, string[] second) = await RunAsync($"rm results/*.exit; {Run}");

        Assert.Equal((0, first[^1]), (code, second[^1]));
        Assert.Equal(kept, ReadResults()[..kept.Length]);

        string[] ReadResults() => [.. File.ReadLines(journal).Where(line => line.StartsWith("passed", StringComparison.Ordinal))];
    }

    [Fact]
    public async Task AFailedTest_GetsItsCommand_AndItsSeedIsKept()
    {
        (int code, string[] output) = await RunAsync(
            """
            queue_tests Cluster@quorum STREAMCOORD_TEST_STORE=quorum --
            cd results && touch Cluster@quorum.log Cluster@quorum.time && echo 1 >Cluster@quorum.exit
            printf 'passed\t1\tSoak\tA.B\t\tb\t\nfailed\t2\tSoak\tA.C\t77\tc\t\nsilo\nend\n' >Cluster@quorum.tsv && cd ..
            end_soak; end_soak; report
            """
        );

        Assert.Equal((1, "1 passed, 1 failed, 0 skipped"), (code, output[^1]));
        Assert.Contains("STREAMCOORD_TEST_SEED=77 STREAMCOORD_TEST_STORE=quorum tests/run.sh Cluster -explicit on -method 'A.C'", output);
        Assert.Equal(
            ["A.C STREAMCOORD_TEST_SEED=77 STREAMCOORD_TEST_STORE=quorum"],
            File.ReadLines(_directory.Combine("tests/failed-seeds.txt"))
        );
    }

    [Theory]
    [InlineData("queue_command job false")]
    [InlineData("queue_command job bash -c 'kill -KILL $$'")]
    [InlineData("queue_command job bash -c 'kill -KILL $PPID'")]
    [InlineData("queue_tests Protocol.ZooKeeper -- -class NoSuchClass")]
    [InlineData("queue_tests Protocol.ZooKeeper@seed STREAMCOORD_TEST_SEED=none -- -noSuchOption")]
    public async Task AJobThatFailsWithoutAFailedTest_FailsTheRun(string queue)
    {
        (int code, string[] output) = await RunAsync($"{queue}; run_jobs; report");

        Assert.Equal((1, "0 passed, 1 failed, 0 skipped"), (code, output[^1]));
    }

    [Theory]
    [InlineData(@"started\tb\tA.B\n", 0, "Still running: A.B")]
    [InlineData(@"error\nend\n", 1, "FAILED: Log had an error outside its tests, such as in the cleanup of a fixture.")]
    public async Task AProblemBesideTheResults_FailsTheRun_AndIsRunAgain(string journalEnd, int exitCode, string expected)
    {
        (int code, string[] output) = await RunAsync(
            $"""
            queue_tests Log -- && touch results/Log.log results/Log.time && echo {exitCode} >results/Log.exit
            printf 'started\ta\tA.A\npassed\t1\tFast\tA.A\t\ta\t\n{journalEnd}' >results/Log.tsv
            report
            """
        );
        await RunAsync("forget_all_but_passed");

        Assert.Equal((1, "1 passed, 1 failed, 0 skipped"), (code, output[^1]));
        Assert.Contains(expected, output);
        Assert.False(File.Exists(_directory.Combine("results/Log.tsv")));
    }

    [Theory]
    [InlineData("-TERM $$")]
    [InlineData("-INT -$$")] // Ctrl-C
    [InlineData("-KILL -$$")]
    public async Task AnInterruptedRun_LeavesNoJobBesideTheNext_AndResumes(string signal)
    {
        const string Finishing = "queue_command finishing bash -c 'echo >>finishing'";
        (int code, _) = await RunAsync(
            $"""
            begin_soak resume; {Finishing}; run_jobs
            queue_command stopped bash -c "
                until [[ -s results/stopped.pid ]]; do :; done; echo \$\$ >stopped; kill {signal}; exec tail -f /dev/null"
            run_jobs || exit 130
            """
        );
        Assert.NotEqual(0, code);
        string program = $"/proc/{File.ReadLines(_directory.Combine("stopped")).Single()}/exe";
        Assert.Equal(signal.StartsWith("-KILL", StringComparison.Ordinal), IsRunning());

        (code, string[] output) = await RunAsync($"begin_soak resume; {Finishing}; queue_command stopped touch resumed; run_jobs");

        Assert.Equal(0, code);
        Assert.StartsWith("Resuming the soak", output[0], StringComparison.Ordinal);
        Assert.Single(File.ReadLines(_directory.Combine("finishing")));
        Assert.True(File.Exists(_directory.Combine("resumed")));
        await Poll.UntilAsync(() => !IsRunning());

        // A process that has ended but was not reaped has no target.
        bool IsRunning() => new FileInfo(program).LinkTarget is not null;
    }

    [Fact]
    public async Task AnInterruptedSoak_IsNotResumedWithOtherSettings()
    {
        await RunAsync("begin_soak resume");

        (int code, string[] output) = await RunAsync("STREAMCOORD_TEST_STORE=quorum; begin_soak resume");

        Assert.Equal(1, code);
        Assert.Contains("--new", output[0], StringComparison.Ordinal);
    }

    private async Task<(int Code, string[] Output)> RunAsync(string script)
    {
        const string Setup = """
            set -uo pipefail
            unset "${!STREAMCOORD_@}" KAFKA_HOME
            for library in "$0"/*.sh; do source "$library"; done
            use_results results && mkdir -p results
            """;
        // A process group of its own, as in a terminal.
        var start = new ProcessStartInfo(
            "setsid",
            ["env", "--default-signal=INT", "bash", "-c", $"{Setup}\n{script}", RepositoryFiles.PathOf("tests/lib")]
        )
        {
            WorkingDirectory = _directory.Path,
            RedirectStandardOutput = true,
        };
        using Process bash = Process.Start(start)!;
        string output = await bash.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await bash.WaitForExitAsync(TestContext.Current.CancellationToken);
        TestContext.Current.TestOutputHelper?.WriteLine(output);
        return (bash.ExitCode, output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }
}
