using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Storage;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Reads a topic from the tree and creates its missing leadership rows, for <see cref="TopicGrain"/>.</summary>
internal sealed partial class TopicLoader(
    TopicStore store,
    TopicPlaces places,
    TopicViews views,
    ReplicaConfigs thisNode,
    MetadataStart start,
    ILogger<TopicGrain> logger,
    TopicImages? listed = null
)
{
    /// <summary>Reads the topic's znodes for a new activation.</summary>
    public async Task ReadAsync(OwnedTopic own)
    {
        try
        {
            await start.Done;
        }
        catch (WrongVersionException refusal)
        {
            // This silo is about to stop, and the caller's retry reaches another.
            throw new SiloUnavailableException(refusal.Message);
        }
        if (places.LiveNodes.Count > 1)
        {
            // The activation before this one may have written through another silo.
            await store.SyncAsync();
        }
        own.Stored = await store.ReadAsync(own.Name);
    }

    /// <summary>
    /// Reloads the topic's znodes and applies their configuration. Returns false if the topic is deleted or being deleted.
    /// </summary>
    public async Task<bool> RereadAsync(OwnedTopic own)
    {
        await thisNode.SyncAsync();
        StoredTopic? stored = await store.ReadAsync(own.Name);
        if (stored is null or { IsBeingDeleted: true })
        {
            return false;
        }
        own.Stored = stored;
        await AdoptConfigAsync(own);
        return true;
    }

    /// <summary>Applies the contents of the config znode. An invalid configuration is ignored entirely.</summary>
    public async Task AdoptConfigAsync(OwnedTopic own)
    {
        WrittenConfig written = own.Stored!.Written;
        if (written.Configs is not { } configs)
        {
            if (written.Zxid > own.ReportedConfig || written.Zxid == Zxid.Zero)
            {
                own.ReportedConfig = written.Zxid;
                LogIllegalConfig(logger, TopicPaths.Config(own.Name), own.Name, written.Problem!);
            }
        }
        else if (!AreSame(configs, own.Stored.Configs) && (await store.AdoptAsync(own.Name, own.Stored)).IsOk)
        {
            // If the znode has changed again, the watch reports it.
            own.Stored = own.Stored with { Configs = configs };
        }
    }

    // An earlier activation's creation can commit after this one has found no topic.
    public async Task DiscoverAsync(OwnedTopic own)
    {
        if (own.Stored is null && own.Topic is null && TopicName.Check(own.Name) is null && await RereadAsync(own))
        {
            await TrySettleAsync(own);
        }
    }

    // A second activation may have deleted the topic. That deletion is answered only after this silo's list has lost the topic.
    public async Task<bool> WasDeletedElsewhereAsync(OwnedTopic own)
    {
        if (own.Stored is not { } stored || listed is null || listed.FindId(own.Name) == stored.TopicId)
        {
            return false;
        }
        await store.SyncAsync();
        return (await store.ReadAsync(own.Name))?.TopicId != stored.TopicId;
    }

    /// <summary>Creates the topic's missing leadership rows and returns its description.</summary>
    public async Task<TopicDescription> SettleAsync(OwnedTopic own)
    {
        await places.SettleAsync(own.Stored!);
        return views.Show(own, own.Stored!);
    }

    // Describe the topic even if its rows cannot be created, so that clients can still use other topics.
    public async Task TrySettleAsync(OwnedTopic own)
    {
        try
        {
            own.Topic = await SettleAsync(own);
        }
        catch (Exception failure) when (failure.IsUnavailable() || failure is DatabaseException)
        {
            LogUnsettled(logger, own.Name, failure.Brief());
            own.Topic = views.Show(own, own.Stored!);
            own.SettleLater();
        }
    }

    /// <inheritdoc cref="TopicPlaces.FindOutageAsync"/>
    public Task<string?> FindOutageAsync() => places.FindOutageAsync();

    private static bool AreSame(IReadOnlyDictionary<string, string> left, IReadOnlyDictionary<string, string> right) =>
        left.Count == right.Count && left.All(pair => right.GetValueOrDefault(pair.Key) == pair.Value);

    [LoggerMessage(2204, LogLevel.Warning, "The leadership rows of topic {Topic} could not be checked; retrying: {Reason}")]
    private static partial void LogUnsettled(ILogger logger, string topic, string reason);

    [LoggerMessage(
        2203,
        LogLevel.Warning,
        "The configuration in the znode {Path} is ignored, and topic {Topic} keeps its current configuration: {Problem}"
    )]
    private static partial void LogIllegalConfig(ILogger logger, string path, string topic, string problem);
}
