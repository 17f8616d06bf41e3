using StreamCoord.Partitions;

namespace StreamCoord.Log.Keys;

/// <summary>A piece of a log that is read from start to end, including its uncommitted records. The receiver disposes the data.</summary>
/// <param name="Data">Whole batches; empty where the log has none.</param>
/// <param name="Next">The offset at which the scan continues.</param>
internal readonly record struct LogScan(RecordData Data, Offset Next)
{
    public const int PieceBytes = 1024 * 1024;
}
