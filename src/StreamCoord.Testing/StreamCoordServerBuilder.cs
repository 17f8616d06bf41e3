using System.Text;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Client;
using StreamCoord.Server;
using StreamCoord.Shares;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Testing;

/// <summary>
/// Starts a <see cref="StreamCoordServer"/> with prepared topics, records and znodes, which are created in the order given.
/// </summary>
public sealed class StreamCoordServerBuilder
{
    private readonly StreamCoordServerOptions _options = new();
    private readonly List<Func<StreamCoordServer, Task>> _steps = [];

    /// <summary>Sets a silo option, such as <c>Topics:AutoCreate</c>.</summary>
    public StreamCoordServerBuilder WithSetting(string key, string value)
    {
        _options.Settings[key] = value;
        return this;
    }

    /// <summary>Passes each log line to <paramref name="log"/>, on any thread.</summary>
    public StreamCoordServerBuilder WithLog(Action<string> log)
    {
        _options.Log = log;
        return this;
    }

    /// <summary>Lets the test advance the server's time.</summary>
    public StreamCoordServerBuilder WithClock(TestClock clock)
    {
        _options.TimeProvider = clock;
        // Orleans keeps real time for everything but grain timers. Otherwise an advance would time out the calls in flight.
        _options.ConfigureServices += services =>
            services
                .AddKeyedSingleton(KeyedService.AnyKey, TimeProvider.System)
                .AddKeyedSingleton<TimeProvider>(TimeProviderNames.Grains, clock);
        return this;
    }

    /// <summary>Lets the test inject faults. Each server needs its own instance.</summary>
    public StreamCoordServerBuilder WithFaults(ServerFaults faults)
    {
        _options.ConfigureServices += faults.Register;
        return Then(server =>
        {
            faults.Attach(server);
            return Task.CompletedTask;
        });
    }

    /// <summary>Creates a topic, optionally with topic configurations such as <c>("cleanup.policy", "compact")</c>.</summary>
    public StreamCoordServerBuilder WithTopic(string topic, int partitions = 1, params (string Name, string Value)[] configs) =>
        Then(async server =>
        {
            TopicReply reply = await server
                .Services.GetRequiredService<IGrainFactory>()
                .GetGrain<ITopicGrain>(topic)
                .Create(new CreateTopicRequest(partitions, null, configs.ToDictionary(), false));
            if (reply.Error != ErrorCode.None)
            {
                throw new InvalidOperationException($"Topic '{topic}' could not be created: {reply.Message}");
            }
        });

    /// <summary>Creates a queue with dead letters and a backoff, and its topic if that is missing. It takes group configurations.</summary>
    public StreamCoordServerBuilder WithQueue(string group, string topic, params (string Name, string Value)[] configs) =>
        Then(async server =>
        {
            var queue = new QueueDefinition(group, topic) { Configs = configs.ToDictionary() };
            if (
                await QueueSetup.CreateAsync(server.Services.GetRequiredService<IGrainFactory>(), queue) is
                { Error: not ErrorCode.None } refusal
            )
            {
                throw new InvalidOperationException($"Queue '{group}' could not be created: {refusal.Message}");
            }
        });

    /// <summary>Writes records with UTF-8 keys and values.</summary>
    public StreamCoordServerBuilder WithRecords(string topic, params (string? Key, string? Value)[] records) =>
        WithRecords(topic, records.Select(record => OutgoingRecord.Of(record.Key, record.Value)));

    /// <summary>Writes records.</summary>
    public StreamCoordServerBuilder WithRecords(string topic, IEnumerable<OutgoingRecord> records) =>
        Then(async server =>
        {
            await using Producer producer = server.Client.CreateProducer();
            List<Delivery> deliveries = [];
            foreach (OutgoingRecord record in records)
            {
                deliveries.Add(await producer.SendAsync(topic, record));
            }
            foreach (Delivery delivery in deliveries)
            {
                await delivery.WaitAsync();
            }
        });

    /// <summary>Creates a persistent znode with UTF-8 data, and its missing parents.</summary>
    public StreamCoordServerBuilder WithZNode(string path, string data) => WithZNode(path, Encoding.UTF8.GetBytes(data));

    /// <summary>Creates a persistent znode, and its missing parents.</summary>
    public StreamCoordServerBuilder WithZNode(string path, ReadOnlyMemory<byte> data) =>
        Then(async server =>
        {
            ICoordination tree = server.Services.GetRequiredService<ICoordination>();
            ZNodeError error = await CreateAsync(tree, path, data);
            if (error != ZNodeError.Ok)
            {
                throw new InvalidOperationException($"Znode '{path}' could not be created: {tree.CheckPath(path) ?? error.ToString()}");
            }
        });

    /// <summary>Starts a server, and returns when its data is in place.</summary>
    /// <exception cref="StreamCoordStartException">The server could not start.</exception>
    /// <exception cref="InvalidOperationException">A topic or znode was rejected.</exception>
    public async Task<StreamCoordServer> StartAsync(CancellationToken cancellationToken = default)
    {
        StreamCoordServer server = await StreamCoordServer.StartAsync(_options, cancellationToken);
        try
        {
            foreach (Func<StreamCoordServer, Task> step in _steps)
            {
                await step(server).WaitAsync(cancellationToken);
            }
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    private static async Task<ZNodeError> CreateAsync(ICoordination tree, string path, ReadOnlyMemory<byte> data)
    {
        if (path.LastIndexOf('/') is > 0 and var slash)
        {
            // The parent usually exists. Any other failure also fails the child.
            await CreateAsync(tree, path[..slash], ReadOnlyMemory<byte>.Empty);
        }
        return (await tree.RequestAsync(ZNodeCaller.Service, new CreateOperation(path, data, AclEntry.Open, CreateMode.Persistent))).Error;
    }

    private StreamCoordServerBuilder Then(Func<StreamCoordServer, Task> step)
    {
        _steps.Add(step);
        return this;
    }
}
