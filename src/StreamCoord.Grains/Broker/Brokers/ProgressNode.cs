using System.Text.Json;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>Stores the progress of a background job in a znode, by compare-and-swap. Not thread-safe.</summary>
internal sealed class ProgressNode<T>(ServiceTree tree, string path, string clusterId)
    where T : class
{
    private readonly JsonSerializerOptions _json = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    // The version that was last read or written; null if the znode was missing.
    private int? _version;

    /// <summary>The last transaction of the backup that this data directory was restored from. The original may have the same id.</summary>
    public long RestoredZxid { get; init; }

    /// <summary>Selects what still holds of the progress that came from another cluster with a backup. By default, nothing does.</summary>
    public Func<T, T?> Inherit { get; init; } = _ => null;

    /// <summary>Returns null if there is no progress.</summary>
    public async Task<T?> ReadAsync()
    {
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));
        if (reply.Error == ZNodeError.NoNode)
        {
            _version = null;
            return null;
        }
        Require(reply, "read");
        _version = reply.Stat!.Value.Version;
        Stored? stored = JsonSerializer.Deserialize<Stored>(reply.Data.GetValueOrDefault().Span, _json);
        return stored is null ? null
            : stored.ClusterId == clusterId && reply.Stat.Value.Mzxid.Value > RestoredZxid ? stored.Progress
            : Inherit(stored.Progress);
    }

    /// <summary>Replaces the progress. Durable on completion.</summary>
    /// <exception cref="TreeRefusedException">The znode has changed, a condition failed, or the outcome is unknown.</exception>
    public async Task WriteAsync(T progress, params CheckOperation[] conditions)
    {
        byte[] data = JsonSerializer.SerializeToUtf8Bytes(new Stored(clusterId, progress), _json);
        WriteOperation write = _version is { } version
            ? new SetDataOperation(path, data, version)
            : new CreateOperation(path, data, AclEntry.ReadOnly);
        Require(await tree.RequestAsync(ZNodeCaller.Service, new MultiOperation([.. conditions, write])), "written");
        _version = (_version ?? -1) + 1;
    }

    private void Require(ZNodeReply reply, string action)
    {
        if (!reply.IsOk)
        {
            throw new TreeRefusedException($"{path} could not be {action}: {reply.Error}: {reply.Message}");
        }
    }

    private sealed record Stored(string ClusterId, T Progress);
}
