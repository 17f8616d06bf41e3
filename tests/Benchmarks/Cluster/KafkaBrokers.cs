using System.Net.Sockets;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using Partition = StreamCoord.Protocol.Kafka.Messages.MetadataResponse.MetadataResponsePartition;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>Servers of the Apache Kafka in <c>KAFKA_HOME</c>, each a broker and a controller. Owns their processes.</summary>
internal sealed class KafkaBrokers : IBrokerCluster, IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly ServerProcess[] _servers;
    private readonly HashSet<string> _topics = [];

    public KafkaBrokers(short count, string keyStorePath)
    {
        int[] controllers = QuorumAddresses.ChoosePorts(count);
        _servers = [.. Enumerable.Range(1, count).Select(node => new ServerProcess(CommandOf(node, controllers, keyStorePath), "Kafka"))];
    }

    public static string Home =>
        Environment.GetEnvironmentVariable("KAFKA_HOME") is { Length: > 0 } set
            ? set
            : throw new UsageException("Set KAFKA_HOME to the directory of an Apache Kafka 4 release.");

    private short Count => (short)_servers.Length;

    /// <summary>Returns the command of one node for a <see cref="ServerProcess"/>, given the ports of all controllers.</summary>
    public static string CommandOf(int node, int[] controllers, string? keyStorePath = null)
    {
        int replicas = controllers.Length;
        int inSync = Math.Min(2, replicas);
        string tls = keyStorePath is null ? "" : $",SSL://127.0.0.1:{{port2}} ssl.keystore.type=PEM 'ssl.keystore.location={keyStorePath}'";

        // Without KAFKA_JMX_OPTS, the scripts start a JMX agent that listens on every address.
        return $$"""
            export LOG_DIR={data} KAFKA_HEAP_OPTS=-Xmx1g KAFKA_JMX_OPTS=-XX:-ManagementServer
            printf '%s\n' process.roles=broker,controller node.id={{node}} log.dirs={data}/logs controller.listener.names=CONTROLLER \
                listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{{controllers[node - 1]}}{{tls}} \
                listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL \
                controller.quorum.voters={{string.Join(',', controllers.Select((port, i) => $"{i + 1}@127.0.0.1:{port}"))}} \
                min.insync.replicas={{inSync}} transaction.state.log.min.isr={{inSync}} auto.leader.rebalance.enable=false \
                offsets.topic.replication.factor={{replicas}} transaction.state.log.replication.factor={{replicas}} \
                offsets.topic.num.partitions=1 transaction.state.log.num.partitions=1 >{data}/server.properties
            [ -d {data}/logs ] || '{{Home}}/bin/kafka-storage.sh' format -t StreamCoordWitness000A -c {data}/server.properties
            exec '{{Home}}/bin/kafka-server-start.sh' {data}/server.properties
            """;
    }

    public async Task<Contender> StartAsync(string name)
    {
        // None responds before a majority runs.
        Array.ForEach(_servers, server => server.Start(_ => { }));
        await CreateTopicAsync("__consumer_offsets", 1);
        await CreateTopicAsync("__transaction_state", 1);
        return new Contender(name, [.. _servers.SelectMany(server => server.Tree.Ids())], Count)
        {
            Cluster = this,
            Kafka = EndpointOf(1),
            KafkaTls = _servers[0].SecondEndpoint,
            MakeFollowerAsync = Count == 1 ? null : MakeFollowerAsync,
        };
    }

    public string EndpointOf(int node) => _servers[node - 1].Endpoint;

    public Task CreateTopicAsync(string name, int partitions)
    {
        _topics.Add(name);
        return UntilAsync(() =>
        {
            using var link = new KafkaLink(EndpointOf(1));
            link.EnsureTopic(name, partitions, Count);
            return IsInSync(name);
        });
    }

    public IReadOnlyList<Partition> Describe(string topic)
    {
        using var link = new KafkaLink(EndpointOf(1));
        return link.Describe(topic).Partitions;
    }

    public bool IsInSync(string topic) =>
        Describe(topic) is { Count: > 0 } all && all.All(partition => partition.ErrorCode == 0 && partition.IsrNodes.Count == Count);

    public void Dispose() => Array.ForEach(_servers, server => server.Dispose());

    private static Task<bool> UntilAsync(Func<bool> request) =>
        Poll.ForAsync(
            () =>
            {
                try
                {
                    return Task.FromResult(request());
                }
                catch (Exception failure) when (failure is SocketException or IOException or InvalidOperationException)
                {
                    return Task.FromResult(false);
                }
            },
            isDone => isDone,
            Patience
        );

    // A broker that has restarted leads nothing, because the leaders are not rebalanced.
    private async Task<int> MakeFollowerAsync()
    {
        ServerProcess last = _servers[^1];
        last.Stop();
        last.Start(_ => { });
        await UntilAsync(() => _topics.All(IsInSync));
        return last.Tree.Ids()[^1];
    }
}
