using StreamCoord.Log.Reading;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Keys;

/// <summary>Reads a log from start to end for its key index. Thread-safe.</summary>
internal sealed class LogScanner(LogPositions positions, LogTier tier, LogReads reads)
{
    /// <summary>Reads the piece at an offset below the log end, from the disk or the tier.</summary>
    /// <exception cref="IOException">It is damaged, or the tier cannot be reached.</exception>
    public async Task<LogScan> ReadAsync(Offset from)
    {
        Offset end = positions.End;
        if (from < positions.ReadableStart)
        {
            return new(RecordData.Empty, positions.ReadableStart);
        }
        if (!tier.IsRemote(from))
        {
            ReplicaRead local = await reads.ReadForReplicaAsync(from, LogScan.PieceBytes).ConfigureAwait(false);
            if (local.Damage is not { } damage)
            {
                // After an error, the offset has just left the disk.
                return Of(local.Data, local.Error == ErrorCode.None ? end : from);
            }
            if (from >= tier.TieredEnd)
            {
                throw new IOException($"Offsets {damage.From} up to {damage.To} are damaged in {damage.File}.");
            }
        }
        RemoteRead remote = await tier.Remote.ReadAsync(from, end, LogScan.PieceBytes, int.MaxValue).ConfigureAwait(false);
        return remote.Error is ErrorCode.None or ErrorCode.OffsetOutOfRange && (remote.SkipTo is not null || !remote.Data.Bytes.IsEmpty)
            ? Of(remote.Data, remote.SkipTo ?? from)
            : throw new IOException(remote.Message ?? $"The tier has not delivered offset {from}.");
    }

    private static LogScan Of(RecordData data, Offset next)
    {
        for (var batches = new BatchSequence(data.Bytes.Span); batches.MoveNext(out BatchHeader header, out _); )
        {
            next = header.NextOffset;
        }
        return new(data, next);
    }
}
