using System.CommandLine;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>
/// Compares clusters, which run at the same time and take short turns at each load, because the machine's speed changes within seconds.
/// CPU time excludes PostgreSQL.
/// </summary>
internal sealed class ClusterComparison(List<Contender> servers, int turns, TimeSpan warmUp)
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan FirstPeriod = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(4);

    private readonly ResultTable _table = new();

    /// <summary>Parses the options, prints the table and returns the exit code.</summary>
    public static Task<int> RunAsync(string[] arguments)
    {
        Argument<string[]> servers = new("servers") { Arity = ArgumentArity.OneOrMore, Description = Contenders.Usage };
        Option<string> only = new("--only")
        {
            Description =
                $"Beginnings of names, separated by commas: {string.Join(", ", ClusterWorkloads.All.Select(load => load.Name))}, "
                + "first, idle, sick.",
        };
        Option<bool> database = new("--postgresql") { Description = "Use PostgreSQL instead of the quorum." };
        Option<int> turns = new("--turns") { DefaultValueFactory = _ => 11, Description = "How often each workload is measured." };
        Option<double> warmUp = new("--warm-up") { DefaultValueFactory = _ => 8, Description = "The seconds before a workload's turns." };
        RootCommand command = new("Compares servers with three replicas.") { servers, only, database, turns, warmUp };
        command.SetAction(
            async (parsed, _) =>
            {
                await using var contenders = new Contenders();
                var comparison = new ClusterComparison(
                    contenders.All,
                    parsed.GetValue(turns),
                    TimeSpan.FromSeconds(parsed.GetValue(warmUp))
                );
                foreach (string server in parsed.GetRequiredValue(servers))
                {
                    if (await contenders.AddAsync(server, parsed.GetValue(database)) is { Cluster: BenchmarkCluster } started)
                    {
                        comparison._table.Add(
                            "Start, server CPU s",
                            started.Name,
                            new ProcessTree(started.ProcessIds).CpuTime().TotalSeconds
                        );
                    }
                }
                string[] prefixes = (parsed.GetValue(only) ?? "").Split(',');
                await comparison.MeasureAsync(name => prefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)));
            }
        );
        return command.Parse(arguments).InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
    }

    private async Task MeasureAsync(Func<string, bool> isSelected)
    {
        servers.FindAll(_ => isSelected("first")).ForEach(MeasureFirstSeconds);
        foreach (ClusterWorkload load in ClusterWorkloads.All.Where(load => isSelected(load.Name)))
        {
            Alternate(load);
        }
        // The first periods let the work that the loads have left end.
        for (int turn = -5; turn < turns && isSelected("idle"); turn++)
        {
            List<TimeSpan> before = servers.ConvertAll(CpuTimeOf);
            await Task.Delay(IdlePeriod);
            foreach ((Contender server, TimeSpan since) in servers.Zip(before).Where(_ => turn >= 0))
            {
                _table.Add("Idle, % of a core", server.Name, 100 * ((CpuTimeOf(server) - since) / IdlePeriod));
            }
        }
        foreach (Contender server in servers.Where(_ => isSelected("sick")))
        {
            await SickFollower.MeasureAsync(server, warmUp, _table);
        }
        _table.Print("Workload");

        static TimeSpan CpuTimeOf(Contender server) => new ProcessTree(server.ProcessIds).CpuTime();
    }

    // Without turns, because a server would compile its code while it waits.
    private void MeasureFirstSeconds(Contender server)
    {
        ClusterWorkload load = ClusterWorkloads.All.Single(load => load.Name == "64k");
        if (load.Prepare(server) is { } turn)
        {
            double first = turn.Run(Limit.FromNow(FirstPeriod));
            turn.Run(Limit.FromNow(warmUp));
            double warm = turn.Run(Limit.FromNow(FirstPeriod));
            _table.Add($"{load.Row}, first ten seconds, MB/s", server.Name, first / FirstPeriod.TotalSeconds);
            _table.Add($"{load.Row}, first ten seconds ÷ warm", server.Name, first / warm);
        }
    }

    private void Alternate(ClusterWorkload load)
    {
        List<(Contender Server, Turn Turn)> prepared =
        [
            .. from server in servers let turn = load.Prepare(server) where turn is not null select (server, turn),
        ];
        // Sessions would expire while the other servers have one long turn each.
        for (TimeSpan spent = default; spent < warmUp; spent += 2 * Duration)
        {
            prepared.FindAll(each => each.Server.Bare is null).ForEach(each => each.Turn.Run(Limit.FromNow(2 * Duration)));
        }
        for (int round = 0; round < turns; round++, prepared.Reverse())
        {
            foreach ((Contender server, Turn turn) in prepared)
            {
                turn.Reset?.Invoke();
                PageCache.PrepareFor(load.Unit is "MB" or "records" ? Duration : default);
                (double units, Cost cost) = Cost.Of(new ProcessTree(server.ProcessIds), () => turn.Run(Limit.FromNow(Duration)));
                _table.Add($"{load.Row}, {load.Unit}/s", server.Name, units / cost.Elapsed.TotalSeconds);
                (string unit, double cpu) =
                    load.Unit == "MB" ? ("s per GB", cost.Cpu.TotalMilliseconds) : ("µs each", cost.Cpu.TotalMicroseconds);
                _table.Add($"{load.Row}, server CPU {unit}", server.Name, cpu / units);
                if (server.Cluster?.IsInSync(load.Name.StartsWith("znodes", StringComparison.Ordinal) ? "__znodes" : load.Name) == false)
                {
                    throw new InvalidOperationException($"A replica fell out of sync during {load.Name}, so the result is invalid.");
                }
            }
        }
        prepared.ForEach(each => each.Turn.Client?.Dispose());
    }
}
