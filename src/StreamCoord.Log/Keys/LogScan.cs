using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Keys;

/// <summary>A piece of a log that is read from start to end, including its uncommitted records. The receiver disposes the data.</summary>
/// <param name="Data">Whole batches; empty where the log has none.</param>
/// <param name="Next">The offset at which the scan continues.</param>
internal readonly record struct LogScan(RecordData Data, Offset Next)
{
    public const int PieceBytes = 1024 * 1024;

    /// <summary>Reads the piece at an offset below the log end, from the disk or the tier.</summary>
    /// <exception cref="IOException">It is damaged, or the tier cannot be reached.</exception>
    public static async Task<LogScan> ReadAsync(PartitionLog log, Offset from)
    {
        Offset end = log.EndOffset;
        if (from < log.StartOffset)
        {
            return new(RecordData.Empty, log.StartOffset);
        }
        if (!log.IsRemote(from))
        {
            ReplicaRead local = await log.ReadForReplicaAsync(from, PieceBytes).ConfigureAwait(false);
            if (local.Damage is not { } damage)
            {
                // After an error, the offset has just left the disk.
                return Of(local.Data, local.Error == ErrorCode.None ? end : from);
            }
            if (from >= log.TieredEnd)
            {
                throw new IOException($"Offsets {damage.From} up to {damage.To} are damaged in {damage.File}.");
            }
        }
        RemoteRead remote = await log.Remote.ReadAsync(from, end, PieceBytes, int.MaxValue).ConfigureAwait(false);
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
