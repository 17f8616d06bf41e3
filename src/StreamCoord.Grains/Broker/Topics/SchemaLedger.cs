using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Recovery;
using StreamCoord.Schemas.Registry;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// What the registry keeps outside its topic, in znodes: which topic it writes, and the highest id of each context. The first protects the
/// topic. The second keeps ids unique if the topic loses records or is replaced. Thread-safe; silos may write concurrently.
/// </summary>
internal sealed class SchemaLedger(ServiceTree tree, SchemaOptions options)
{
    /// <summary>Holds the topic's id, and has a child for each context.</summary>
    public const string Path = "/streamcoord/schemas";

    // The default context is named ".", which is not a valid znode name.
    private const string ContextPrefix = "context";
    private const int AttemptsMax = 10;

    // Ids that the znodes are known to have reached, by context.
    private readonly ConcurrentDictionary<string, int> _maxIds = [];

    /// <summary>Whether the registry writes this topic.</summary>
    /// <param name="name">The topic's name.</param>
    /// <param name="topicId">The topic's id.</param>
    /// <param name="syncs">Whether to wait for writes that completed on other silos.</param>
    public async Task<bool> HoldsAsync(string name, TopicId topicId, bool syncs)
    {
        if (name != options.Topic)
        {
            return false;
        }
        if (syncs)
        {
            await tree.SyncAsync();
        }
        return (await ReadAsync(Path)).Text == topicId.ToString();
    }

    /// <summary>Reads the highest ids, for <see cref="Reserve"/>.</summary>
    public async Task LoadAsync()
    {
        await tree.SyncAsync();
        foreach (string child in await tree.ListAsync(Path))
        {
            if (child.StartsWith(ContextPrefix, StringComparison.Ordinal))
            {
                Note(Uri.UnescapeDataString(child[ContextPrefix.Length..]), ParseId((await ReadAsync($"{Path}/{child}")).Text));
            }
        }
    }

    /// <summary>Returns the state with all recorded ids marked as taken.</summary>
    public RegistryState Reserve(RegistryState state)
    {
        RegistryState reserved = state.Copy();
        reserved.TakenIdMax = LostHistory.TakenSchemaIdMax(tree.AppliedZxid.Epoch);
        foreach ((string context, int id) in _maxIds)
        {
            reserved.Reserve(context, id);
        }
        return reserved;
    }

    /// <summary>Records the topic and its highest ids, if the registry has written it. Durable on completion.</summary>
    /// <exception cref="TreeRefusedException">A znode could not be written.</exception>
    public async Task RecordAsync(TopicId topicId, RegistryState state)
    {
        if (state.HasOwnRecords)
        {
            await EnsureAsync(Path, topicId.ToString(), found => found == topicId.ToString());
            await Task.WhenAll(
                state
                    .MaxIds.Where(pair => pair.Value > _maxIds.GetValueOrDefault(pair.Key))
                    .Select(pair => RaiseAsync(pair.Key, pair.Value))
            );
        }
    }

    private static int ParseId(string? text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int id) ? id : 0;

    private void Note(string context, int id) => _maxIds.AddOrUpdate(context, id, (_, known) => Math.Max(known, id));

    private async Task RaiseAsync(string context, int id)
    {
        string path = $"{Path}/{ContextPrefix}{Uri.EscapeDataString(context)}";
        await EnsureAsync(path, id.ToString(CultureInfo.InvariantCulture), found => ParseId(found) >= id);
        Note(context, id);
    }

    private async Task EnsureAsync(string path, string text, Func<string, bool> isEnough)
    {
        for (int attempt = 1; ; attempt++)
        {
            (string? found, int version) = await ReadAsync(path);
            if (found is not null && isEnough(found))
            {
                return;
            }
            byte[] data = Encoding.UTF8.GetBytes(text);
            ZNodeReply reply = await tree.RequestAsync(
                ZNodeCaller.Service,
                found is null ? new CreateOperation(path, data, AclEntry.ReadOnly) : new SetDataOperation(path, data, version)
            );
            if (reply.IsOk)
            {
                return;
            }
            if (attempt == AttemptsMax || reply.Error is not (ZNodeError.NodeExists or ZNodeError.BadVersion))
            {
                throw new TreeRefusedException($"{path} could not be written: {reply.Error}: {reply.Message}");
            }
            await tree.SyncAsync();
        }
    }

    private async Task<(string? Text, int Version)> ReadAsync(string path)
    {
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));
        if (reply.IsOk)
        {
            return (Encoding.UTF8.GetString(reply.Data.GetValueOrDefault().Span), reply.Stat!.Value.Version);
        }
        return reply.Error == ZNodeError.NoNode
            ? default
            : throw new TreeRefusedException($"{path} could not be read: {reply.Error}: {reply.Message}");
    }
}
