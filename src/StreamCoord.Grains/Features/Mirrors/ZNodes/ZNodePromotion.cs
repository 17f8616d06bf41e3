using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.Grains.ZNodes.Copies;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Mirrors;

/// <summary>The znode that records where a mirror's subtrees were promoted. It has no data before that. Thread-safe.</summary>
internal sealed class ZNodePromotion(string mirror, ServiceTree tree, ServiceRoot root)
{
    private const string Folder = "/streamcoord/mirrored-znodes";

    private readonly string _path = $"{Folder}/{mirror}";

    /// <summary>Holds until the promotion or deletion, and so keeps a stale task from making the subtrees read-only again.</summary>
    public CheckOperation Undecided => new(root.ToAbsolute(_path), 0);

    public async Task<TreePosition?> OpenAsync()
    {
        await RequestAsync(new MultiOperation([Ensure(Folder), Ensure(_path)]));
        return (await RequestAsync(new GetDataOperation(_path))).Data is { } data ? TreePosition.Parse(data) : null;
    }

    public Task SaveAsync(TreePosition position) => RequestAsync(new SetDataOperation(_path, position.ToBytes()));

    public Task DeleteAsync() => RequestAsync(new DeleteOperation(_path));

    private static CreateOperation Ensure(string path) => new(path, null, AclEntry.ReadOnly, MayExist: true);

    // The znode is missing only while the mirror is being deleted.
    private async Task<ZNodeReply> RequestAsync(ZNodeOperation operation)
    {
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, operation);
        return reply.Error is ZNodeError.Ok or ZNodeError.NoNode
            ? reply
            : throw new TreeRefusedException($"{_path} is unavailable: {reply.Error}: {reply.Message}");
    }
}
