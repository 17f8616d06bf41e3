using System.CommandLine;
using StreamCoord.Benchmarks.Cluster;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;

namespace StreamCoord.Benchmarks.Steady;

/// <summary>Compares servers at fixed rates. They take turns, because the machine's speed changes within seconds.</summary>
internal sealed class SteadyComparison(Contenders servers, int turns, int warmUpSeconds, string[] limited)
{
    private const int TurnSeconds = 2;
    private const int LatencyMsMax = 50;
    private const int Refinements = 2;

    /// <summary>The first load also compiles the code that all of them share.</summary>
    private const int FirstWarmUpFactor = 5;

    private readonly ResultTable _table = new();

    /// <summary>Parses the options, prints the table and returns the exit code.</summary>
    public static Task<int> RunAsync(string[] arguments)
    {
        string names = string.Join(',', SteadyLoad.All.Select(load => load.Name));
        Argument<string[]> servers = new("servers") { Arity = ArgumentArity.OneOrMore, Description = Contenders.Usage };
        Option<string> only = new("--only") { DefaultValueFactory = _ => names, Description = "The loads, separated by commas." };
        Option<int> turns = new("--turns") { DefaultValueFactory = _ => 5, Description = "How often each load is measured." };
        Option<int> warmUp = new("--warm-up") { DefaultValueFactory = _ => 20, Description = "The seconds before a load's turns." };
        Option<string> limit = new("--limit")
        {
            Description = $"The loads for which to find the highest rate with p99 under {LatencyMsMax} ms.",
        };
        Option<int> scale = new("--scale") { DefaultValueFactory = _ => 1, Description = "Multiplies the rates." };
        RootCommand command = new("Compares servers at fixed rates.") { servers, only, turns, warmUp, limit, scale };
        command.SetAction(
            async (parsed, _) =>
            {
                SteadyLoad[] loads = Array.ConvertAll(parsed.GetRequiredValue(only).Split(','), name =>
                    Array.Find(SteadyLoad.All, load => load.Name == name) is { } found
                        ? found with
                        {
                            Rate = found.Rate * parsed.GetValue(scale),
                        }
                        : throw new UsageException($"'{name}' is not one of {names}.")
                );
                await using var contenders = new Contenders();
                foreach (string server in parsed.GetRequiredValue(servers))
                {
                    // Like Kafka's, the leaders stay where they are.
                    Contender added = await contenders.AddAsync(server, usesDatabase: false);
                    await ((added.Cluster as BenchmarkCluster)?.PauseBalancerAsync() ?? Task.CompletedTask);
                }
                new SteadyComparison(
                    contenders,
                    parsed.GetValue(turns),
                    parsed.GetValue(warmUp),
                    parsed.GetValue(limit)?.Split(',') ?? []
                ).Measure(loads);
            }
        );
        return command.Parse(arguments).InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
    }

    // Doubles the rate until it fails, and then halves the step. A rate gets two attempts, because one stall of the machine fails it.
    private static int FindLimit(Entrant entrant)
    {
        (int good, int bad) = (0, entrant.Rate);
        while (Keeps(bad))
        {
            (good, bad) = (bad, 2 * bad);
        }
        for (int i = 0; i < Refinements; i++)
        {
            int middle = (good + bad) / 2;
            (good, bad) = Keeps(middle) ? (middle, bad) : (good, middle);
        }
        return good;

        bool Keeps(int rate) => Enumerable.Range(0, 2).Any(_ => entrant.RunTurn(rate).P99Ms < LatencyMsMax);
    }

    private void Measure(SteadyLoad[] loads)
    {
        foreach (SteadyLoad load in loads)
        {
            List<Entrant> entrants =
            [
                .. servers.All.Where(server => (server.Kafka ?? server.Bare) is not null).Select(server => Connect(load, server)),
            ];
            Alternate(load, entrants, load == loads[0] ? FirstWarmUpFactor * warmUpSeconds : warmUpSeconds);
            foreach (Entrant entrant in entrants.Where(each => limited.Contains(load.Name) && each.Server.Bare is null))
            {
                _table.Add($"{load.Name}, highest rate", entrant.Server.Name, FindLimit(entrant));
            }
            entrants.ForEach(entrant => entrant.Clients.Dispose());
        }
        servers.All.ForEach(server =>
            _table.Add("Peak memory, MB", server.Name, new ProcessTree(server.ProcessIds).PeakResidentMegabytes())
        );
        _table.Print("Load");
    }

    private Entrant Connect(SteadyLoad load, Contender server)
    {
        ClusterWorkloads.EnsureTopic(server, load.Name, load.Partitions + load.QuietPartitions);
        string? endpoint = load.UsesTls ? server.KafkaTls : server.Kafka;
        ISteadyClients clients =
            endpoint is null ? new BareClient(load, server.Bare!)
            : load.UsesJava ? new JavaClients(load, endpoint, servers.CaPath)
            : new LibrdkafkaClients(load, endpoint, servers.CaPath);
        Backlog? cold = load.HasColdReader && endpoint is not null ? new Backlog(server, "cold") : null;
        return new Entrant(server, clients, server.ReplicaCount == 1 ? load.Rate : load.Rate / 4, cold);
    }

    private void Alternate(SteadyLoad load, List<Entrant> entrants, int untimedSeconds)
    {
        // Compilers count calls, so the servers can warm up at the same time.
        List<Entrant> compiled = entrants.FindAll(entrant => entrant.Server.Bare is null);
        for (int second = 0; second < untimedSeconds; second++)
        {
            Task.WaitAll(
                compiled.ConvertAll(each =>
                    Task.Factory.StartNew(() => each.Clients.Run(each.Rate, each.Rate), TaskCreationOptions.LongRunning)
                )
            );
        }
        for (int turn = 0; turn < turns; turn++, entrants.Reverse())
        {
            foreach (Entrant entrant in entrants)
            {
                (double percent, double p50Ms, double p99Ms) = entrant.RunTurn(entrant.Rate);
                _table.Add($"{load.Name}, % of a core", entrant.Server.Name, percent);
                _table.Add($"{load.Name}, p50 ms", entrant.Server.Name, p50Ms);
                _table.Add($"{load.Name}, p99 ms", entrant.Server.Name, p99Ms);
            }
        }
    }

    private sealed record Entrant(Contender Server, ISteadyClients Clients, int Rate, Backlog? Cold)
    {
        public (double Percent, double P50Ms, double P99Ms) RunTurn(int rate)
        {
            // What Kafka has left unflushed would otherwise be written during another server's turn.
            BareDisk.FlushAll();
            PageCache.PrepareFor(sizeBytes: 2L * rate * TurnSeconds * SteadyLoad.RecordBytes * Server.ReplicaCount);
            Task reading = Task.Run(() => ReadCold(Limit.FromNow(TimeSpan.FromSeconds(TurnSeconds))));
            ((double p50Ms, double p99Ms), Cost cost) = Cost.Of(new ProcessTree(Server.ProcessIds), () =>
                Clients.Run(rate, rate * TurnSeconds)
            );
            reading.Wait();
            return (100 * cost.Cpu.TotalSeconds / TurnSeconds, p50Ms, p99Ms);
        }

        private void ReadCold(Limit limit)
        {
            for (int passes = 0; Cold is not null && limit.AllowsMore(passes); passes++)
            {
                Cold.Evict();
                Cold.Read();
            }
        }
    }
}
