using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using StreamCoord.Client.Calls;
using StreamCoord.Client.Coordination;
using StreamCoord.Client.Keys;
using StreamCoord.Client.Serialization;
using StreamCoord.Client.Topics;
using StreamCoord.Processing;

namespace StreamCoord.Client;

/// <summary>
/// The entry point to a cluster: creates producers, consumers and sessions, and provides the admin APIs. Use one per process. Safe for
/// concurrent use. In a host, register it with <c>AddStreamCoordClient</c>; otherwise construct it from an Orleans
/// client or a silo's grain factory.
/// </summary>
public sealed class StreamCoordClient
{
    /// <summary>High enough that the topic's own limit decides.</summary>
    private const int SharedRecordBytesMax = 16 * 1024 * 1024;

    private readonly GrainCalls _calls;
    private readonly ZNodeConnections _connections;
    private readonly ILoggerFactory _logging;
    private readonly int _retryTimeoutMs;

    // It does not linger. Only a host closes it, and then replaces it.
    private Lazy<Producer> _producer;

    /// <summary>Initializes a new instance.</summary>
    /// <param name="grains">A connected Orleans client or a silo's grain factory.</param>
    /// <param name="options">The client options; null for the defaults.</param>
    /// <param name="logging">The logger factory; null disables logging.</param>
    /// <param name="time">The clock; null for the system's.</param>
    /// <exception cref="OptionsValidationException">The options are invalid.</exception>
    public StreamCoordClient(
        IGrainFactory grains,
        StreamCoordClientOptions? options = null,
        ILoggerFactory? logging = null,
        TimeProvider? time = null
    )
        : this(grains, options, logging, time, server: null) { }

    internal StreamCoordClient(
        IGrainFactory grains,
        StreamCoordClientOptions? options,
        ILoggerFactory? logging,
        TimeProvider? time,
        ILocalServer? server,
        Func<Guid>? newId = null
    )
    {
        options ??= new StreamCoordClientOptions();
        Require(options.Check(), typeof(StreamCoordClientOptions));
        _calls = new GrainCalls(grains, time ?? TimeProvider.System, options.AttemptTimeoutMs, options.RetryTimeoutMs, server)
        {
            NewId = newId ?? Guid.NewGuid,
        };
        (_logging, _retryTimeoutMs) = (logging ?? NullLoggerFactory.Instance, options.RetryTimeoutMs);
        Server =
            options.Gateways is [var first, ..] && first.LastIndexOf(':') is var colon
                ? new(first[..colon].Trim('[', ']'), int.Parse(first.AsSpan(colon + 1), CultureInfo.InvariantCulture))
                : null;
        _connections = new ZNodeConnections(_calls);
        _producer = new(CreateSharedProducer);
        Topics = new TopicAdmin(_calls);
        Groups = new GroupAdmin(_calls);
        Cluster = new ClusterAdmin(_calls);
        Keys = new KeyFinder(new CoalescedKeyCalls(_calls));
    }

    /// <summary>Creates, describes, alters and deletes topics.</summary>
    public TopicAdmin Topics { get; }

    /// <summary>Lists, describes and deletes consumer groups, and changes their offsets.</summary>
    public GroupAdmin Groups { get; }

    /// <summary>Describes the cluster.</summary>
    public ClusterAdmin Cluster { get; }

    /// <summary>Reads records by key. Concurrent lookups of a partition share one request.</summary>
    public KeyFinder Keys { get; }

    internal TimeProvider Time => _calls.Time;

    /// <summary>The first gateway, which stands for the cluster in spans: Orleans does not reveal the one that a call takes.</summary>
    internal DnsEndPoint? Server { get; }

    internal Producer SharedProducer => Volatile.Read(ref _producer).Value;

    /// <summary>The host's services, which have the registered serdes; null without a host.</summary>
    internal IServiceProvider? Services { get; init; }

    /// <summary>Whether the server in this silo has failed, so that no retry can succeed.</summary>
    internal bool HasServerFailed => _calls.FindServerFailure() is not null;

    /// <summary>Creates a producer. The caller must dispose it.</summary>
    /// <param name="options">The options; null for the defaults.</param>
    /// <exception cref="OptionsValidationException">The options are invalid.</exception>
    public Producer CreateProducer(ProducerOptions? options = null)
    {
        options ??= new ProducerOptions();
        Require(options.Check(), typeof(ProducerOptions));
        return new Producer(options, _calls, _logging.CreateLogger<Producer>()) { Server = Server };
    }

    /// <summary>Creates a consumer, which starts fetching immediately. The caller must dispose it.</summary>
    /// <param name="options">The options, including the topics or partitions to read.</param>
    /// <exception cref="OptionsValidationException">The options are invalid.</exception>
    public Consumer CreateConsumer(ConsumerOptions options)
    {
        Require(options.Check(), typeof(ConsumerOptions));
        return new Consumer(options, _calls, _logging.CreateLogger<Consumer>());
    }

    /// <summary>Uses a topic for objects.</summary>
    /// <param name="name">The topic.</param>
    /// <param name="keySerde">The keys' format. The default is the registered one, Kafka's for a simple type, or else JSON.</param>
    /// <param name="valueSerde">The values' format, with the same default.</param>
    /// <param name="partitioner">
    /// Maps keys to partitions. The default is the one given to <c>AddTopic</c>, or else
    /// <see cref="KeyPartitioners.Murmur2"/>. <see cref="KeyPartitioners.Crc32"/> keeps the partitions that Confluent.Kafka has chosen.
    /// </param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public Topic<TKey, TValue> Topic<TKey, TValue>(
        string name,
        ISerde<TKey>? keySerde = null,
        ISerde<TValue>? valueSerde = null,
        IKeyPartitioner? partitioner = null
    )
        where TKey : notnull
        where TValue : notnull
    {
        RequireTopicName(name);
        return new(
            this,
            name,
            keySerde ?? SerdeChoice.For<TKey>(Services),
            valueSerde ?? SerdeChoice.For<TValue>(Services),
            partitioner ?? TopicPartitioner.Find(Services, name)
        );
    }

    /// <summary>Uses a topic as a work queue.</summary>
    public JobQueue Queue(string topic) => new(topic, _calls);

    /// <summary>Opens a session with the znode tree. The caller must dispose it.</summary>
    /// <param name="options">The options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="OptionsValidationException">The options are invalid.</exception>
    /// <exception cref="ZNodeException">
    /// The cluster rejected the request or did not respond within <see cref="StreamCoordClientOptions.RetryTimeoutMs"/>.
    /// </exception>
    public Task<ZNodeSession> OpenSessionAsync(ZNodeSessionOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new ZNodeSessionOptions();
        Require(options.Check(), typeof(ZNodeSessionOptions));
        return ZNodeSession.OpenAsync(_connections, options, _logging.CreateLogger<ZNodeSession>(), _retryTimeoutMs, cancellationToken);
    }

    /// <summary>Loads a subtree into memory and keeps it up to date.</summary>
    /// <param name="path">The root of the subtree, which need not exist.</param>
    /// <param name="cancellationToken">Cancels the wait for the first read, which has no timeout.</param>
    /// <exception cref="ZNodeException">The path is invalid, or read permission is missing.</exception>
    public Task<TreeCache> OpenTreeCacheAsync(string path, CancellationToken cancellationToken = default) =>
        TreeCache.OpenAsync(this, path, _logging.CreateLogger<TreeCache>(), cancellationToken);

    /// <summary>
    /// Maintains an ephemeral znode across session expiry until the result is disposed. See <see cref="PersistentNode"/>.
    /// </summary>
    /// <param name="path">
    /// The path, which must be exclusive to this caller: another session's znode at this path is replaced. Missing ancestors are created.
    /// </param>
    /// <param name="data">Its data.</param>
    /// <param name="cancellationToken">Cancels the wait for the znode's creation, which has no timeout.</param>
    /// <exception cref="ZNodeException">The path is invalid or has a persistent znode, or the znode may not be created.</exception>
    public Task<PersistentNode> KeepZNodeAsync(string path, ReadOnlyMemory<byte>? data, CancellationToken cancellationToken = default) =>
        PersistentNode.StartAsync(this, path, data, _logging.CreateLogger<PersistentNode>(), cancellationToken);

    /// <summary>Checks that the cluster responds, and that no hosted worker or consumer is held up. Writes nothing.</summary>
    public Task<ClientHealth> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        ClientHealth.CheckAsync(this, cancellationToken);

    /// <summary>Creates a caller for another cluster's grains, with this client's timeouts.</summary>
    internal GrainCalls CallsOf(IGrainFactory grains) => new(grains, _calls.Time, _calls.AttemptTimeoutMs, _retryTimeoutMs);

    /// <summary>Waits for the records that typed topics have been given so far.</summary>
    internal Task FlushTopicsAsync(CancellationToken stop) =>
        Volatile.Read(ref _producer) is { IsValueCreated: true } used ? used.Value.FlushAsync(stop) : Task.CompletedTask;

    /// <summary>Ends those records: once the token is cancelled, the rest fails.</summary>
    internal async Task CloseTopicsAsync(CancellationToken patience)
    {
        if (
            Interlocked.Exchange(ref _producer, new(CreateSharedProducer)) is { IsValueCreated: true } used
            && !await used.Value.CloseAsync(patience).ConfigureAwait(false)
        )
        {
            ClientLog.SendsAbandoned(_logging.CreateLogger<Producer>());
        }
    }

    internal static void RequireTopicName(string name)
    {
        if (TopicName.Check(name) is { } problem)
        {
            throw new ArgumentException(problem, nameof(name));
        }
    }

    internal static void Require(string? problem, Type options)
    {
        if (problem is not null)
        {
            throw new OptionsValidationException(options.Name, options, [$"{options.Name}: {problem}"]);
        }
    }

    private Producer CreateSharedProducer() => CreateProducer(new() { LingerMs = 0, RecordBytesMax = SharedRecordBytesMax });
}
