using System.Text.Json;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Encryption;

/// <summary>Stores the <see cref="KeyAgreement"/> in a znode. It holds ids, never keys. Thread-safe.</summary>
internal sealed class KeyLedger(ServiceTree tree, MetadataStart start, IClusterNodes nodes)
{
    private const string Path = "/streamcoord/encryption";

    /// <summary>Records this silo's keys, and returns how it writes. A key is returned only after its use is durable.</summary>
    public async Task<KeyChoice> AgreeAsync(KeyRing own)
    {
        await start.Done;
        while (true)
        {
            (KeyAgreement stored, int? version) = await ReadAsync();
            NodeId[] alive = [.. nodes.Running];
            KeyAgreement next = stored.Advance(nodes.Self, own, alive);
            if (next == stored || await TryWriteAsync(next, version))
            {
                return next.Choose(nodes.Self, own, alive);
            }
            await tree.SyncAsync();
        }
    }

    private async Task<(KeyAgreement Agreement, int? Version)> ReadAsync() =>
        await RequestAsync(new GetDataOperation(Path), ZNodeError.NoNode) is { Data: { } data, Stat: { } stat }
            ? (JsonSerializer.Deserialize<KeyAgreement>(data.Span, JsonSerializerOptions.Web)!, stat.Version)
            : (KeyAgreement.None, null);

    private async Task<bool> TryWriteAsync(KeyAgreement agreement, int? version)
    {
        byte[] data = JsonSerializer.SerializeToUtf8Bytes(agreement, JsonSerializerOptions.Web);
        WriteOperation write = version is { } read
            ? new SetDataOperation(Path, data, read)
            : new CreateOperation(Path, data, AclEntry.ReadOnly);
        return (await RequestAsync(write, ZNodeError.NodeExists, ZNodeError.BadVersion)).IsOk;
    }

    private async Task<ZNodeReply> RequestAsync(ZNodeOperation operation, params ZNodeError[] accepted)
    {
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, operation);
        return reply.IsOk || accepted.Contains(reply.Error)
            ? reply
            : throw new TreeRefusedException($"{Path} is unavailable: {reply.Error}: {reply.Message}");
    }
}
