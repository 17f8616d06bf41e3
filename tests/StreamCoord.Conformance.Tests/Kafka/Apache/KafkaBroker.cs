using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>
/// A real Kafka broker that is its own controller, on free loopback ports. Starts on first use. Owns its directory and its process, which
/// never outlives the tests. Thread-safe.
/// </summary>
public sealed class KafkaBroker : IAsyncDisposable
{
    internal const string User = "app";
    internal const string Password = "password-of-the-app";
    internal const int SessionMs = 6_000;

    private readonly TemporaryDirectory _directory = new();
    private readonly Lazy<Task<string>> _started;
    private KafkaService? _service;

    public KafkaBroker() => _started = new(StartAsync);

    /// <summary>More lines for its server.properties.</summary>
    internal string[] Settings { get; init; } = [];

    /// <summary>The controller's address, once it has started.</summary>
    internal string Controller { get; private set; } = "";

    /// <summary>The address of the listener with SASL/PLAIN, once it has started. Its sessions expire within seconds.</summary>
    internal string Secured { get; private set; } = "";

    public async ValueTask DisposeAsync()
    {
        if (_service is not null)
        {
            await _service.DisposeAsync();
        }
        _directory.Dispose();
    }

    /// <summary>Returns the bootstrap servers once the broker serves.</summary>
    internal Task<string> EnsureStartedAsync() => _started.Value;

    private async Task<string> StartAsync()
    {
        KafkaDistribution kafka = KafkaDistribution.Find();
        string[] addresses = QuorumAddresses.Choose(3).Split(',');
        (Controller, Secured) = (addresses[1], addresses[2]);
        string config = _directory.Combine("server.properties");
        await File.WriteAllTextAsync(config, Configuration(broker: addresses[0]));
        string[] format = ["format", "--standalone", "--cluster-id", "StreamCoordWitness000A", "--config", config];
        await ClientProgram.RunAsync([], "env", kafka.Command(_directory.Path, "kafka-storage", format));

        _service = new KafkaService("kafka-server-start", config);
        await _service.UntilLoggedAsync("Kafka Server started");
        return addresses[0];
    }

    private string Configuration(string broker) =>
        $"""
            process.roles=broker,controller
            node.id=1
            log.dirs={_directory.Combine("data")}
            listeners=PLAINTEXT://{broker},CONTROLLER://{Controller},SASL_PLAINTEXT://{Secured}
            advertised.listeners=PLAINTEXT://{broker},CONTROLLER://{Controller},SASL_PLAINTEXT://{Secured}
            listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
            sasl.enabled.mechanisms=PLAIN
            listener.name.sasl_plaintext.plain.sasl.jaas.config=\
                org.apache.kafka.common.security.plain.PlainLoginModule required user_{User}="{Password}";
            connections.max.reauth.ms={SessionMs}
            controller.listener.names=CONTROLLER
            controller.quorum.bootstrap.servers={Controller}
            group.initial.rebalance.delay.ms=0
            log.cleaner.dedupe.buffer.size=2097152
            offsets.topic.num.partitions=1
            offsets.topic.replication.factor=1
            transaction.state.log.num.partitions=1
            transaction.state.log.replication.factor=1
            transaction.state.log.min.isr=1
            share.coordinator.state.topic.num.partitions=1
            share.coordinator.state.topic.replication.factor=1
            share.coordinator.state.topic.min.isr=1
            {string.Join('\n', Settings)}
            """;
}
