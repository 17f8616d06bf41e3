using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Recovery;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Transactions;

/// <summary>
/// Allocates producer ids that are unique in the cluster. Claims them in blocks, in the same znode as Kafka. Thread-safe. The unused part
/// of a block is lost when the process exits.
/// </summary>
/// <remarks>
/// Users can delete and create <see cref="BlockPath"/>, because the root znode has an open ACL. So each claim also writes
/// <see cref="CopyPath"/>, which only the service can write, and starts after the greater of the two.
/// </remarks>
internal sealed partial class ProducerIds(ServiceTree tree, ClusterIdentity identity, ILogger<ProducerIds> logger)
    : IProducerIds,
        IDisposable
{
    private const string BlockPath = BrokerPaths.ProducerIdBlock;
    private const string CopyPath = BrokerPaths.ProducerIdCopy;
    private const int AttemptsMax = 10;

    private readonly SemaphoreSlim _gate = new(1, 1);

    // The unused ids of the current block are [_next, _end). Guarded by _gate.
    private long _next;
    private long _end;

    private long IdMin => LostHistory.ProducerIdMin(identity.ClusterId, tree.AppliedZxid.Epoch);

    /// <inheritdoc/>
    public void Dispose() => _gate.Dispose();

    /// <inheritdoc/>
    public async Task<long?> NextAsync()
    {
        await _gate.WaitAsync();
        try
        {
            // The claim itself can be the first write after history was given up.
            while (_next == _end || _next < IdMin)
            {
                if (!await TryClaimAsync())
                {
                    return null;
                }
            }
            return _next++;
        }
        finally
        {
            _gate.Release();
        }
    }

    private async Task<bool> TryClaimAsync()
    {
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            ZNodeReply block = await ReadAsync(BlockPath);
            ZNodeReply copy = await ReadAsync(CopyPath);
            if (!IsRead(block) || !IsRead(copy))
            {
                return false;
            }
            ProducerIdBlock? newest = Newest(ProducerIdBlock.TryRead(block.Data), ProducerIdBlock.TryRead(copy.Data, isOwn: true));
            var claimed = new ProducerIdBlock(Math.Max(newest?.Next.Start ?? 0, IdMin));
            byte[] data = claimed.Write(identity.NodeId);
            ZNodeReply written = await tree.RequestAsync(
                ZNodeCaller.Service,
                new MultiOperation([Write(BlockPath, block, data), Write(CopyPath, copy, data)])
            );
            if (written.IsOk)
            {
                ReportDamage(BlockPath, block, newest);
                ReportDamage(CopyPath, copy, newest);
                (_next, _end) = (claimed.Start, claimed.End + 1);
                return true;
            }
            if (written.Error is not (ZNodeError.BadVersion or ZNodeError.NodeExists or ZNodeError.NoNode))
            {
                return false;
            }
        }
        return false;
    }

    private Task<ZNodeReply> ReadAsync(string path) => tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));

    private static bool IsRead(ZNodeReply reply) => reply.IsOk || reply.Error == ZNodeError.NoNode;

    private static ProducerIdBlock? Newest(ProducerIdBlock? one, ProducerIdBlock? other) =>
        one is null || other?.Start > one.Value.Start ? other : one;

    private static WriteOperation Write(string path, ZNodeReply found, byte[] data) =>
        found.IsOk ? new SetDataOperation(path, data, found.Stat!.Value.Version) : new CreateOperation(path, data, AclEntry.ReadOnly);

    // A user can raise the block, so a copy that is behind it is not damaged.
    private void ReportDamage(string path, ZNodeReply found, ProducerIdBlock? newest)
    {
        ProducerIdBlock? held = ProducerIdBlock.TryRead(found.Data, isOwn: path == CopyPath);
        if ((found.IsOk && held is null) || (path == BlockPath && held != newest))
        {
            LogRepaired(
                logger,
                path,
                found.IsOk ? "held data that the service had not written" : "had been deleted",
                newest?.Next.Start ?? 0
            );
        }
    }

    [LoggerMessage(
        2711,
        LogLevel.Warning,
        "The znode {Path} {Problem}. It was written again; the next producer id is {Next}. Only the service should write it: "
            + "see Authorization:Enabled."
    )]
    private static partial void LogRepaired(ILogger logger, string path, string problem, long next);
}
