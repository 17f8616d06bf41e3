using System.CommandLine;
using StreamCoord.Benchmarks.Cluster;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Comparing;

/// <summary>
/// Runs a suite against several servers. Every round starts them all on empty directories, and they take short turns at each workload, so
/// that the two figures of a ratio are seconds apart. Their order is reversed after each turn.
/// </summary>
internal static class Comparison
{
    private const string Startup = "startup";
    private const string Idle = "idle";
    private const string Restart = "restart";

    // A new process keeps compiling for a few seconds.
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan WarmUpDuration = TimeSpan.FromSeconds(3);

    /// <summary>Parses the options, prints the table and returns the exit code.</summary>
    public static int Run(Suite suite, string[] arguments)
    {
        string[] all = [Startup, Idle, .. suite.Workloads.Select(workload => workload.Name), Restart];
        string[] defaults = [.. all.Except(suite.Workloads.Where(workload => workload.IsOptional).Select(workload => workload.Name))];
        Option<string[]> servers = new("--server")
        {
            Required = true,
            Description =
                "NAME=COMMAND, repeatable. Bash runs the command, which must stay in the foreground and serve on 127.0.0.1:{port}. "
                + "{data} is an empty directory under TMPDIR; {port2} and {port3} are spare ports. "
                + "For a silo, '[VARIABLE=VALUE ...] SILO [OPTION ...]' is enough, and for the Apache Kafka in KAFKA_HOME, 'kafka'.",
        };
        Option<int> rounds = new("--rounds") { DefaultValueFactory = _ => 3, Description = "How often each server is started." };
        Option<int> turns = new("--turns") { DefaultValueFactory = _ => 4, Description = "How often a round measures each workload." };
        Option<double> seconds = new("--seconds") { DefaultValueFactory = _ => 0.5, Description = "The duration of one measurement." };
        Option<string> only = new("--only") { Description = $"Workloads, separated by commas: {string.Join(", ", all)}." };
        RootCommand command = new($"Compares servers over the {suite.Protocol} protocol.") { servers, rounds, turns, seconds, only };
        command.SetAction(parsed =>
        {
            string[] selected = parsed.GetValue(only)?.Split(',') ?? defaults;
            string[][] pairs = [.. parsed.GetRequiredValue(servers).Select(server => server.Split('=', 2))];
            Require(selected.All(all.Contains), $"--only accepts {string.Join(", ", all)}.");
            Require(pairs.All(pair => pair.Length == 2), "--server must have the form NAME=COMMAND.");
            Require(pairs.DistinctBy(pair => pair[0]).Count() == pairs.Length, "Each --server needs its own name.");
            Require(parsed.GetValue(rounds) > 0 && parsed.GetValue(seconds) > 0, "--rounds and --seconds must be positive.");
            Require(parsed.GetValue(turns) > 0, "--turns must be positive.");

            foreach (string[] pair in pairs.Where(pair => pair[1] == "kafka"))
            {
                pair[1] = KafkaBrokers.CommandOf(node: 1, QuorumAddresses.ChoosePorts(1));
            }

            var table = new ResultTable();
            for (int round = 0; round < parsed.GetValue(rounds); round++)
            {
                IEnumerable<Action<Trial>> steps = StepsOf(suite, selected, parsed.GetValue(turns));
                RunRound(suite.Protocol, steps, pairs, table, TimeSpan.FromSeconds(parsed.GetValue(seconds)));
                Array.Reverse(pairs);
            }
            table.Print("Workload");
        });
        return command.Parse(arguments).Invoke(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
    }

    private static void RunRound(
        string protocol,
        IEnumerable<Action<Trial>> steps,
        string[][] servers,
        ResultTable table,
        TimeSpan duration
    )
    {
        List<Trial> trials = [];
        try
        {
            trials.AddRange(servers.Select(pair => new Trial(new ServerProcess(pair[1], protocol), table, pair[0], duration)));
            foreach (Action<Trial> step in steps)
            {
                foreach (Trial trial in trials)
                {
                    BareDisk.FlushAll();
                    step(trial);
                }
                trials.Reverse();
            }
        }
        finally
        {
            trials.ForEach(trial => trial.Server.Dispose());
        }
    }

    private static IEnumerable<Action<Trial>> StepsOf(Suite suite, string[] selected, int turns)
    {
        yield return trial => Start(trial, suite, "Startup to first write, s");
        if (selected.Contains(Idle))
        {
            yield return trial => trial.MeasureIdle(IdlePeriod);
        }
        Workload[] workloads = [.. suite.Workloads.Where(workload => selected.Contains(workload.Name))];
        if (workloads.Length > 0)
        {
            yield return trial => suite.WarmUp(trial with { Duration = WarmUpDuration });
        }
        foreach (Workload workload in workloads.SelectMany(workload => Enumerable.Repeat(workload, workload.RunsOnce ? 1 : turns)))
        {
            yield return workload.Run;
        }
        yield return trial => trial.Report("Peak memory, MB", trial.Server.Tree.PeakResidentMegabytes());
        if (selected.Contains(Restart))
        {
            yield return trial => Start(trial, suite, "Restart after kill -9 to first write, s");
        }
    }

    private static void Start(Trial trial, Suite suite, string row)
    {
        trial.Report(row, trial.Server.Start(suite.FirstWrite).TotalSeconds);
        // Its background compilation would slow the start of the next server.
        Thread.Sleep(TimeSpan.FromSeconds(1));
    }

    private static void Require(bool condition, string message)
    {
        if (!condition)
        {
            throw new UsageException(message);
        }
    }
}
