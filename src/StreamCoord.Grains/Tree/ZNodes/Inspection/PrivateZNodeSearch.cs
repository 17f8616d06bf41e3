using System.Text;
using StreamCoord.Coordination.Acls;
using StreamCoord.Coordination.Tree;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Inspection;

/// <summary>Searches the tree's log for a znode that a caller may not read. Deleted znodes count, because a backup has the log.</summary>
internal sealed class PrivateZNodeSearch(TreeLog log, ZNodeCaller caller, Func<string, bool> isOfService)
{
    private const int ReadBytesMax = 256 * 1024;

    public async Task<string?> RunAsync(Offset end, CancellationToken stop)
    {
        string? found = null;
        for (Offset next = log.StartOffset; next < end && found is null; )
        {
            stop.ThrowIfCancellationRequested();
            using RecordData data = await log.ReadAsync(next, ReadBytesMax);
            (Offset? after, found) = Search(data.Bytes.Span);
            next = after ?? throw new IOException($"The history of znodes cannot be read at offset {next}.");
        }
        return found;
    }

    private (Offset? Next, string? Found) Search(ReadOnlySpan<byte> bytes)
    {
        var batches = new BatchSequence(bytes);
        Offset? next = null;
        while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            next = header.NextOffset;
            using var records = new RecordReader(batch);
            while (records.MoveNext(out RecordView record))
            {
                IReadOnlyList<AclEntry>? acl = RevisionWalk.Decode(record.Key.Span, record.Value.Span, null, 0, record.Offset)?.Acl;
                if (
                    !AclRules.Allows(acl, ZNodePermissions.Read, caller.Identities)
                    && Encoding.UTF8.GetString(record.Key.Span[2..]) is var path
                    && !isOfService(path)
                )
                {
                    return (next, path);
                }
            }
        }
        return (next, null);
    }
}
