using System.Text.Json;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// One mirror's znodes, and their copy in memory. Opening raises the version of the mirror's znode, and every write checks it, so the
/// newest owner fences the others. Used on its grain's scheduler. Topics may be saved concurrently, but not while the mirror is.
/// </summary>
internal sealed class MirrorStore
{
    public const string Root = "/streamcoord/mirrors";

    private static readonly JsonSerializerOptions Json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    private readonly ServiceTree _tree;
    private readonly SortedDictionary<string, MirroredTopic> _topics = new(StringComparer.Ordinal);
    private ZNodeVersion _version;

    private MirrorStore(ServiceTree tree, string name, StoredMirror mirror, ZNodeVersion version) =>
        (_tree, Name, Mirror, _version) = (tree, name, mirror, version);

    public string Name { get; }

    public StoredMirror Mirror { get; private set; }

    public IReadOnlyDictionary<string, MirroredTopic> Topics => _topics;

    /// <summary>True once the memory may differ from the znodes. The mirror must then be opened again.</summary>
    public bool IsStale { get; private set; }

    /// <summary>The last write, which is later than all those of earlier owners.</summary>
    public long WrittenZxid { get; private set; }

    private string Path => $"{Root}/{Name}";

    public static async Task CreateAsync(ServiceTree tree, string name, StoredMirror mirror)
    {
        Require(await tree.RequestAsync(ZNodeCaller.Service, new CreateOperation(Root, null, AclEntry.ReadOnly, MayExist: true)));
        Require(await tree.RequestAsync(ZNodeCaller.Service, new CreateOperation($"{Root}/{name}", Encode(mirror), AclEntry.ReadOnly)));
    }

    /// <summary>Reads a mirror without fencing its owner.</summary>
    public static async Task<StoredMirror> ReadAsync(ServiceTree tree, string name) =>
        Decode<StoredMirror>(await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation($"{Root}/{name}")));

    /// <summary>Returns null if there is no such mirror.</summary>
    public static async Task<MirrorStore?> OpenAsync(ServiceTree tree, string name, string[] directories)
    {
        await tree.SyncAsync();
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation($"{Root}/{name}"));
        if (reply.Error == ZNodeError.NoNode)
        {
            return null;
        }
        var store = new MirrorStore(tree, name, Decode<StoredMirror>(reply), ZNodeVersion.Of(reply.Stat));
        await store.SaveAsync(store.Mirror.StartIn(directories));
        foreach (string topic in await tree.ListAsync(store.Path))
        {
            store._topics[topic] = Decode<MirroredTopic>(
                await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation($"{store.Path}/{topic}"))
            );
        }
        return store;
    }

    /// <summary>Notices a newer owner without writing.</summary>
    public async Task RequireCurrentAsync()
    {
        ZNodeReply reply = await _tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation(Path));
        if (IsStale |= ZNodeVersion.Of(reply.Stat) != _version)
        {
            throw new TreeRefusedException($"Mirror '{Name}' is being reloaded.");
        }
    }

    public async Task SaveAsync(StoredMirror mirror)
    {
        await WriteAsync(new SetDataOperation(Path, Encode(mirror)));
        (Mirror, _version) = (mirror, _version with { Number = _version.Number + 1 });
    }

    public async Task SaveAsync(MirroredTopic topic)
    {
        string path = $"{Path}/{topic.Name}";
        await WriteAsync(
            _topics.ContainsKey(topic.Name)
                ? new SetDataOperation(path, Encode(topic))
                : new CreateOperation(path, Encode(topic), AclEntry.ReadOnly)
        );
        _topics[topic.Name] = topic;
    }

    public async Task ForgetAsync(string topic)
    {
        await WriteAsync(new DeleteOperation($"{Path}/{topic}"));
        _topics.Remove(topic);
    }

    public async Task DeleteAsync()
    {
        IsStale = true;
        await WriteAsync(new DeleteTreeOperation(Path, _topics.Count + 1));
    }

    private static byte[] Encode<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, Json);

    private static T Decode<T>(ZNodeReply reply) => JsonSerializer.Deserialize<T>(Require(reply).Data.GetValueOrDefault().Span, Json)!;

    private static ZNodeReply Require(ZNodeReply reply) =>
        reply.IsOk ? reply : throw new TreeRefusedException($"The mirror's znodes are unavailable: {reply.Error}: {reply.Message}");

    private async Task WriteAsync(WriteOperation write)
    {
        try
        {
            ZNodeReply reply = Require(await _tree.RequestAsync(ZNodeCaller.Service, _version.Guard(Path, write)));
            WrittenZxid = Math.Max(WrittenZxid, reply.Zxid.Value);
        }
        catch
        {
            IsStale = true;
            throw;
        }
    }
}
