using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log.Storage;
using StreamCoord.Server;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Testing;

/// <summary>Injects faults into one server. Pass it to <see cref="StreamCoordServerBuilder.WithFaults"/>. Thread-safe.</summary>
public sealed class ServerFaults
{
    // Set once, when the server has started.
    private StreamCoordServer? _server;

    // Written by the test and read by the server's disk threads.
    private volatile bool _refusesWrites;
    private long _flushDelayTicks;

    /// <summary>While true, writes to topics and znodes fail as on a full disk. Producers get the retriable KAFKA_STORAGE_ERROR.</summary>
    public bool RefuseWrites
    {
        get => _refusesWrites;
        set => _refusesWrites = value;
    }

    /// <summary>Real time added to each flush, and so to each acknowledged write. A change also applies to flushes in progress.</summary>
    public TimeSpan FlushDelay
    {
        get => new(Volatile.Read(ref _flushDelayTicks));
        set => Volatile.Write(ref _flushDelayTicks, value.Ticks);
    }

    private IServiceProvider Services =>
        _server?.Services
        ?? throw new InvalidOperationException("These faults have no server. Pass them to WithFaults, then start the server.");

    /// <summary>Makes the partition answer NOT_LEADER_OR_FOLLOWER until <see cref="ElectLeaderAsync"/>.</summary>
    /// <exception cref="ArgumentException">The partition does not exist.</exception>
    public async Task LoseLeaderAsync(string topic, int partition) => await (await FindAsync(topic, partition)).Leadership.SuspendAsync();

    /// <summary>Makes the server lead the partition in a new leader epoch.</summary>
    /// <exception cref="ArgumentException">The partition does not exist.</exception>
    public async Task ElectLeaderAsync(string topic, int partition)
    {
        PartitionReplica replica = await FindAsync(topic, partition);
        await replica.Leadership.ResumeAsync();
        await replica.Leadership.LeadAsync(isNewTerm: false);
    }

    /// <summary>Expires a ZooKeeper session. Its ephemeral znodes are deleted when this returns.</summary>
    /// <exception cref="ArgumentException">The session does not exist.</exception>
    public async Task ExpireSessionAsync(long sessionId)
    {
        ICoordination tree = Services.GetRequiredService<ICoordination>();
        var session = new SessionId(sessionId);
        if (!tree.IsAlive(session))
        {
            throw new ArgumentException($"Session {session} does not exist, or has already ended.", nameof(sessionId));
        }
        await tree.RequestAsync(ZNodeCaller.Service, new CloseSessionOperation(session));
    }

    internal void Register(IServiceCollection services) => services.AddSingleton<ILogDisk>(new FaultyDisk(new PhysicalDisk(), this));

    internal void Attach(StreamCoordServer server)
    {
        if (Interlocked.CompareExchange(ref _server, server, null) is not null)
        {
            throw new InvalidOperationException("These faults belong to another server. Create a ServerFaults for each server.");
        }
        // A fault that the test leaves on must not delay the shutdown.
        server
            .Services.GetRequiredService<IHostApplicationLifetime>()
            .ApplicationStopping.Register(() => (RefuseWrites, FlushDelay) = (false, TimeSpan.Zero));
    }

    private async Task<PartitionReplica> FindAsync(string topic, int partition)
    {
        TopicReply reply = await Services.GetRequiredService<IGrainFactory>().GetGrain<ITopicGrain>(topic).Describe();
        return (reply.Topic is { } found ? await Services.GetRequiredService<ReplicaRegistry>().FindAsync(found.TopicId, partition) : null)
            ?? throw new ArgumentException($"Partition {partition} of topic '{topic}' does not exist. Create it with WithTopic.");
    }
}
