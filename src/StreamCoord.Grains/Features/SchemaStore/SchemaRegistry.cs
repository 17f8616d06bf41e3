using System.Text.Json;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Registry;
using StreamCoord.Schemas.Writing;
using StreamCoord.Topics;

namespace StreamCoord.Grains.SchemaStore;

/// <summary>Answers reads from this silo's copy, and sends writes to the leader of the registry's topic.</summary>
internal sealed class SchemaRegistry(
    SchemaTopic topic,
    SchemaWriter writer,
    SchemaParser parser,
    ReplicaRegistry replicas,
    IClusterNodes nodes,
    IGrainFactory grains,
    TopicOptions defaults,
    BrokerSettingsInForce settings,
    TimeProvider time
) : ISchemaRegistry
{
    /// <summary>Longer than a failover.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private static readonly RegistryState Empty = new();

    public SchemaParser Parser => parser;

    public RegistryState Current => topic.Loaded?.State ?? Empty;

    public async Task<RegistryState> SyncAsync() => (await RetryAsync(() => CallAsync(topic.SyncAsync))).State;

    public async Task<(RegistryState State, bool IsCurrent)> TrySyncAsync()
    {
        Task synced = topic.SyncAsync().WaitAsync(Patience, time);
        await synced.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return topic.Loaded is { } loaded ? (loaded.State, synced.IsCompletedSuccessfully) : (await SyncAsync(), true);
    }

    public async Task<Outcome> WriteAsync(Command command)
    {
        // Repeating "delete the latest version" after an unknown outcome would delete another one.
        if (command is Register or SetMode or SetConfig { Fields: not null })
        {
            command = command is Register ? command : command with { RetryId = Guid.NewGuid() };
            return await RetryAsync(async () => await SendAsync(await CallAsync(FindWriterAsync), command));
        }
        NodeId node = await RetryAsync(() => CallAsync(FindWriterAsync));
        Outcome outcome = await SendAsync(node, command);
        // Reads by id do not sync, and must not find what this silo has just deleted.
        await TrySyncAsync();
        return outcome;
    }

    private async Task<NodeId> FindWriterAsync()
    {
        TopicId topicId = (await topic.SyncAsync()).TopicId ?? await CreateTopicAsync();
        Leadership.LeadershipRow? row = await replicas.FindRowAsync(topicId, 0);
        return (row?.LeaderNode ?? row?.InSync.Members[0].Node) is { } node && nodes.Running.Contains(node)
            ? node
            : throw new RegistryException(RegistryError.NoLeader, $"The leader of '{parser.Options.Topic}' is offline. Retry later.");
    }

    private async Task<TopicId> CreateTopicAsync()
    {
        // Like an internal topic, it gets a replica on every silo that it can use, also if the default is lower.
        short widest = (short)Math.Min(nodes.Alive.Count, defaults.InternalReplicationFactor);
        short factor = Math.Max(settings.ReplicationFactor, widest);
        var configs = new Dictionary<string, string>
        {
            [TopicConfigs.CleanupPolicy] = "compact",
            [TopicConfigs.FlushMessages] = "1",
            [TopicConfigs.MinInsyncReplicas] = factor == 2 ? "1" : $"{Math.Max(2, (factor + 1) / 2)}",
            [TopicConfigs.MaxMessageBytes] = $"{16 * 1024 * 1024}",
        };
        // The first caller may be at its limit of partitions.
        Origin.Current = new("schema-registry", "unknown", "internal");
        TopicReply reply = await topic.Topic.Create(
            new CreateTopicRequest(1, widest > settings.ReplicationFactor ? widest : null, configs, ValidateOnly: false)
        );
        reply = reply.Error == ErrorCode.TopicAlreadyExists ? await topic.Topic.Describe() : reply;
        topic.Check(reply.Error, reply.Message);
        return reply.Topic!.TopicId;
    }

    private async Task<Outcome> SendAsync(NodeId node, Command command)
    {
        if (node == nodes.Self)
        {
            return await CallAsync(() => writer.WriteAsync(command));
        }
        string json = JsonSerializer.Serialize(command, RegistryJson.Default.Command);
        (int error, string text) = await ChangeTickets.SendAsync(
            ChangeTickets.OfSubjects,
            () => grains.GetGrain<ISchemaWriterGrain>(NodeKey.Of(node, "")).Write(json),
            reply => reply.Error == (int)RegistryError.NoTicket,
            CallAsync
        );
        return error == 0
            ? JsonSerializer.Deserialize(text, RegistryJson.Default.Outcome)!
            : throw new RegistryException((RegistryError)error, text);
    }

    // The topic's leader may be changing. An attempt that has timed out has used up the deadline.
    private Task<T> RetryAsync<T>(Func<Task<T>> call) =>
        new Retry(time, Timeout, PauseMs: 100).IdempotentAsync(call, mayPass: failure =>
            failure is RegistryException { Status: >= 500, InnerException: not TimeoutException }
            && !replicas.HandingOver.IsCancellationRequested
        );

    private async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call().WaitAsync(Timeout, time);
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            throw new RegistryException(
                failure is TimeoutException ? RegistryError.Timeout : RegistryError.ForwardingFailed,
                $"The leader of '{parser.Options.Topic}' did not respond: {failure.Brief()} Retry later.",
                failure
            );
        }
    }
}
