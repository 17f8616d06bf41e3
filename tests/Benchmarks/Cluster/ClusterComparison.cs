using System.CommandLine;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>
/// Compares clusters, which run at the same time and take short turns at each load, because the machine's speed changes within seconds.
/// CPU time excludes PostgreSQL. Owns the servers.
/// </summary>
internal sealed class ClusterComparison(int turns, TimeSpan warmUp) : IAsyncDisposable
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan FirstPeriod = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(4);

    private readonly Stack<object> _owned = new();
    private readonly List<Contender> _servers = [];
    private readonly ResultTable _table = new();

    /// <summary>Parses the options, prints the table and returns the exit code.</summary>
    public static Task<int> RunAsync(string[] arguments)
    {
        Argument<string[]> servers = new("servers")
        {
            Arity = ArgumentArity.OneOrMore,
            Description =
                "SILO for three silos, one:SILO for a standalone silo, 'bare' for the machine's limit, 'zookeeper' or 'kafka'. "
                + "SILO can also be a published 'streamcoord'.",
        };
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
                await using var comparison = new ClusterComparison(parsed.GetValue(turns), TimeSpan.FromSeconds(parsed.GetValue(warmUp)));
                foreach (string server in parsed.GetRequiredValue(servers))
                {
                    comparison._servers.Add(await comparison.StartAsync(server, parsed.GetValue(database)));
                }
                string[] prefixes = (parsed.GetValue(only) ?? "").Split(',');
                await comparison.MeasureAsync(name => prefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)));
            }
        );
        return command.Parse(arguments).InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
    }

    public async ValueTask DisposeAsync()
    {
        while (_owned.TryPop(out object? server))
        {
            await ((server as IAsyncDisposable)?.DisposeAsync() ?? default);
            (server as IDisposable)?.Dispose();
        }
    }

    private async Task<Contender> StartAsync(string server, bool usesDatabase)
    {
        switch (server.Split(':', 2))
        {
            case ["bare"]:
                ServerProcess bare = Own(BareReplicas.Start());
                return new Contender("Bare", [.. bare.Tree.Ids()]) { Bare = bare.Endpoint };
            case ["zookeeper"]:
                return await Own(new ZooKeeperEnsemble()).StartAsync("ZooKeeper");
            case ["kafka"]:
                return await Own(new KafkaBrokers()).StartAsync("Kafka");
            case ["one", string assembly]:
                SiloProcess.Assembly = Path.GetFullPath(assembly);
                SiloProcess silo = Own(await SiloProcess.StartAsync(Own(new TemporaryDirectory()).Path));
                return new Contender($"Silo {_servers.Count + 1}", [silo.Id]) { Kafka = silo.Kafka, ZooKeeper = [silo.ZooKeeper] };
            default:
                BenchmarkCluster cluster = Own(await BenchmarkCluster.StartAsync(server, usesDatabase));
                await cluster.AwaitHealthyAsync();
                string name = $"Cluster {_servers.Count(each => each.Cluster is BenchmarkCluster) + 1}";
                _table.Add("Start, server CPU s", name, new ProcessTree(cluster.ProcessIds).CpuTime().TotalSeconds);
                return new Contender(name, cluster.ProcessIds)
                {
                    Cluster = cluster,
                    MakeFollowerAsync = cluster.MakeFollowerAsync,
                    Kafka = cluster.Silo(1).Kafka,
                    ZooKeeper = ZooKeeperEnsemble.LeaderFirst(
                        Enumerable.Range(1, BenchmarkCluster.NodeCount).Select(node => cluster.Silo(node).ZooKeeper)
                    ),
                };
        }
    }

    private async Task MeasureAsync(Func<string, bool> isSelected)
    {
        _servers.FindAll(_ => isSelected("first")).ForEach(MeasureFirstSeconds);
        foreach (ClusterWorkload load in ClusterWorkloads.All.Where(load => isSelected(load.Name)))
        {
            Alternate(load);
        }
        // The first periods let the work that the loads have left end.
        for (int turn = -5; turn < turns && isSelected("idle"); turn++)
        {
            List<TimeSpan> before = _servers.ConvertAll(CpuTimeOf);
            await Task.Delay(IdlePeriod);
            foreach ((Contender server, TimeSpan since) in _servers.Zip(before).Where(_ => turn >= 0))
            {
                _table.Add("Idle, % of a core", server.Name, 100 * ((CpuTimeOf(server) - since) / IdlePeriod));
            }
        }
        foreach (Contender server in _servers.Where(_ => isSelected("sick")))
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
            .. from server in _servers let turn = load.Prepare(server) where turn is not null select (server, turn),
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

    private T Own<T>(T server)
        where T : notnull
    {
        _owned.Push(server);
        return server;
    }
}
