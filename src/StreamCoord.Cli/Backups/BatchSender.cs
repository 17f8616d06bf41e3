using System.Buffers;
using StreamCoord.Records;

namespace StreamCoord.Cli.Backups;

/// <summary>Combines a restore's batches into requests, and leaves out those that the cluster has. Not safe for concurrent use.</summary>
/// <param name="ends">The offset that each partition has reached.</param>
/// <param name="send">Appends batches to a partition that has reached an offset.</param>
internal sealed class BatchSender(IEnumerable<long> ends, Func<int, Offset, ReadOnlyMemory<byte>, Task> send)
{
    /// <summary>A larger batch is sent alone.</summary>
    private const int RequestBytesMax = 1024 * 1024;

    private readonly Offset[] _ends = [.. ends.Select(end => new Offset(end))];
    private readonly ArrayBufferWriter<byte> _pending = new();

    // The partition of the pending batches, and its end before them.
    private (int Number, Offset From) _target;

    /// <summary>The offset after the partition's batches so far, including pending ones.</summary>
    public Offset EndOf(int partition) => _ends[partition];

    /// <summary>Takes a partition's next batches, which must be whole and intact.</summary>
    public async Task AddAsync(int partition, ReadOnlyMemory<byte> batches)
    {
        for (; BatchHeader.TryRead(batches.Span, out BatchHeader header); batches = batches[header.SizeBytes..])
        {
            if (header.NextOffset <= _ends[partition])
            {
                continue;
            }
            if (_pending.WrittenCount == 0 || partition != _target.Number || header.SizeBytes > RequestBytesMax - _pending.WrittenCount)
            {
                await FlushAsync();
                _target = (partition, _ends[partition]);
            }
            _pending.Write(batches.Span[..header.SizeBytes]);
            _ends[partition] = header.NextOffset;
        }
    }

    /// <summary>Completes when all batches so far are committed.</summary>
    public async Task FlushAsync()
    {
        if (_pending.WrittenCount > 0)
        {
            await send(_target.Number, _target.From, _pending.WrittenMemory);
            _pending.ResetWrittenCount();
        }
    }
}
