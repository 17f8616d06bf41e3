using System.Diagnostics;
using Confluent.Kafka;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Benchmarks.ZooKeeper;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>A load on three replicas.</summary>
/// <param name="Name">Its name on the command line.</param>
/// <param name="Row">Its name in the table.</param>
/// <param name="Unit">What a turn counts.</param>
/// <param name="Prepare">Sets a server up. Returns null if the load does not apply to it.</param>
internal sealed record ClusterWorkload(string Name, string Row, string Unit, Func<Contender, Turn?> Prepare);

/// <summary>A prepared load. <c>Run</c> returns the units that it has completed. Owns the client.</summary>
internal sealed record Turn(Func<Limit, double> Run, IDisposable? Client = null)
{
    /// <summary>Runs before each turn, and is not measured.</summary>
    public Action? Reset { get; init; }
}

/// <summary>A column of the comparison. It has the endpoints of the protocols that it serves.</summary>
internal sealed record Contender(string Name, int[] ProcessIds, int ReplicaCount = BenchmarkCluster.NodeCount)
{
    public string? Kafka { get; init; }

    public string? KafkaTls { get; init; }

    /// <summary>The endpoint of <see cref="BareReplicas"/>.</summary>
    public string? Bare { get; init; }

    /// <summary>The ZooKeeper endpoints, that of the leader first.</summary>
    public string[] ZooKeeper { get; init; } = [];

    public IBrokerCluster? Cluster { get; init; }

    /// <summary>Returns the id of a server process that leads nothing. Null if there are no followers.</summary>
    public Func<Task<int>>? MakeFollowerAsync { get; init; }
}

/// <summary>The workloads of <c>compare-cluster</c>. All writes use acks=all.</summary>
internal static class ClusterWorkloads
{
    private const int ZNodes = 1_000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public static ClusterWorkload[] All { get; } =
    [
        Produce("64k", "64 KiB batches", "MB", partitions: 1, 64 * 1024, inFlight: 5),
        Produce("1m", "1 MB batches", "MB", partitions: 1, 1_000_000, inFlight: 5),
        Produce("six", "Six partitions, 16 KiB batches", "MB", partitions: 6, 16 * 1024, inFlight: 5, connections: 1),
        Produce("lone", "One small batch in flight", "requests", partitions: 1, batchBytes: 0, inFlight: 1),
        Produce("wide", "48 partitions, 1 KiB batches", "MB", partitions: 48, 1024, inFlight: 5),
        new("backlog", "Cached backlog", "MB", server => server.Kafka is null ? null : PrepareBacklog(server, "backlog", isCold: false)),
        new("cold", "Backlog from the disk", "MB", server => server.Kafka is null ? null : PrepareBacklog(server, "cold", isCold: true)),
        new("librdkafka", "librdkafka 1 KiB", "records", server => server.Kafka is null ? null : PrepareLibrdkafka(server)),
        new("transactions", "One producer", "transactions", server => server.Kafka is null ? null : PrepareTransactions(server)),
        new("commits", "One consumer", "commits", server => server.Kafka is null ? null : PrepareCommits(server)),
        .. from operation in (string[])["create", "set", "get"]
        from shape in ((int Sessions, int InFlight)[])[(64, 960), (1, 1)]
        from role in (string[])["leader", "follower"]
        select new ClusterWorkload(
            $"znodes-{operation}-{shape.Sessions}-{role}",
            $"Znode {operation} {shape.Sessions}x{shape.InFlight} at the {role}",
            "requests",
            server =>
                server.ZooKeeper.ElementAtOrDefault(role == "leader" ? 0 : 1) is { } endpoint
                    ? PrepareZNodes(new SessionGroup(endpoint, shape.Sessions), operation, shape.InFlight)
                    : null
        ),
    ];

    // Like the Java client: one connection per leader, and in each request a batch for all of that leader's partitions.
    private static ClusterWorkload Produce(
        string name,
        string row,
        string unit,
        int partitions,
        int batchBytes,
        int inFlight,
        int connections = BenchmarkCluster.NodeCount
    ) => new(name, row, unit, server =>
        {
            if ((server.Kafka ?? (partitions == 1 ? server.Bare : null)) is not { } only)
            {
                return null;
            }
            EnsureTopic(server, name, partitions);
            (string Endpoint, ProduceFrame Frame)[] producers = FindLeaders();
            return new Turn(limit =>
            {
                try
                {
                    return Run(limit);
                }
                catch (AggregateException failure) when (server.Cluster is not null && failure.InnerException is InvalidOperationException)
                {
                    // The balancer can move a leader during a long run. A real client would follow it.
                    Console.Error.WriteLine($"{server.Name}: {failure.InnerException.Message} Looking for the leaders again.");
                    producers = FindLeaders();
                    return Run(limit);
                }
            });

            // By default, a single silo gets as many connections as a cluster.
            (string Endpoint, ProduceFrame Frame)[] FindLeaders() =>
                [
                    .. from partition in Enumerable.Range(0, partitions)
                    group partition by server.Cluster?.Describe(name)[partition].LeaderId ?? (partition % connections) into led
                    select (server.Cluster?.EndpointOf(led.Key) ?? only, new ProduceFrame(name, ProduceFrame.Batch(batchBytes), [.. led])),
                ];

            double Run(Limit limit) =>
                Array
                    .ConvertAll(producers, producer => StartProducer(producer.Endpoint, producer.Frame, limit))
                    .Sum(thread => thread.Result);

            Task<double> StartProducer(string endpoint, ProduceFrame frame, Limit limit) =>
                Task.Factory.StartNew(
                    () =>
                    {
                        using var link = new KafkaLink(endpoint);
                        return link.Produce(frame, inFlight, limit).Count * (unit == "MB" ? frame.PayloadBytes / 1e6 : 1);
                    },
                    TaskCreationOptions.LongRunning
                );
        });

    private static Turn PrepareBacklog(Contender server, string topic, bool isCold)
    {
        var backlog = new Backlog(server, topic);
        return new Turn(_ => backlog.Read() / 1e6) { Reset = isCold ? backlog.Evict : null };
    }

    private static Turn PrepareLibrdkafka(Contender server)
    {
        const string Topic = "librdkafka";
        EnsureTopic(server, Topic, 1);
        string leader = server.Cluster?.EndpointOf(server.Cluster.Describe(Topic)[0].LeaderId) ?? server.Kafka!;
        var producer = Librdkafka.Producer(leader, Topic, 1024);
        return new Turn(
            limit =>
            {
                using var link = new KafkaLink(leader);
                long before = link.EndOffset(Topic);
                producer.Produce(limit);
                return link.EndOffset(Topic) - before;
            },
            producer
        );
    }

    private static Turn PrepareTransactions(Contender server)
    {
        const string Topic = "transactions";
        EnsureTopic(server, Topic, 1);
        var config = new ProducerConfig
        {
            BootstrapServers = server.Kafka,
            TransactionalId = Topic,
            LingerMs = 0,
            SocketNagleDisable = true,
        };
        IProducer<Null, byte[]> producer = new ProducerBuilder<Null, byte[]>(config).Build();
        producer.InitTransactions(Patience);
        return Repeat(producer, () =>
        {
            producer.BeginTransaction();
            // A commit that has to wait for the delivery report polls for it.
            producer.ProduceAsync(Topic, new() { Value = new byte[100] }).Wait();
            producer.CommitTransaction(Patience);
        });
    }

    private static Turn PrepareCommits(Contender server)
    {
        const string Topic = "commits";
        EnsureTopic(server, Topic, 1);
        var config = new ConsumerConfig
        {
            BootstrapServers = server.Kafka,
            GroupId = Topic,
            EnableAutoCommit = false,
            SocketNagleDisable = true,
        };
        IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
        return Repeat(consumer, () => consumer.Commit([new Confluent.Kafka.TopicPartitionOffset(Topic, 0, Stopwatch.GetTimestamp())]));
    }

    private static Turn PrepareZNodes(SessionGroup group, string operation, int inFlight)
    {
        byte[] data = new byte[100];
        if (operation == "create")
        {
            return new Turn(limit => group.Run(RequestTemplate.Create(CreateRoot(), data), inFlight, limit).Count, group);
        }
        string root = CreateRoot();
        group.Run(RequestTemplate.Create(root, data), 64, Limit.Requests(ZNodes));
        RequestTemplate template = operation == "set" ? RequestTemplate.Set(root, data, ZNodes) : RequestTemplate.Get(root, ZNodes);
        return new Turn(limit => group.Run(template, inFlight, limit).Count, group);

        string CreateRoot()
        {
            string path = $"/{Stopwatch.GetTimestamp():x}";
            ZooKeeperWorkloads.Create(group.Links[0], path);
            return path;
        }
    }

    private static Turn Repeat(IDisposable client, Action request) =>
        new(
            limit =>
            {
                long count = 0;
                for (; limit.AllowsMore(count); count++)
                {
                    request();
                }
                return count;
            },
            client
        );

    public static void EnsureTopic(Contender server, string name, int partitions)
    {
        if (server.Cluster is { } cluster)
        {
            cluster.CreateTopicAsync(name, partitions).Wait();
        }
        else if (server.Kafka is { } endpoint)
        {
            using var link = new KafkaLink(endpoint);
            link.EnsureTopic(name, partitions);
        }
    }
}
