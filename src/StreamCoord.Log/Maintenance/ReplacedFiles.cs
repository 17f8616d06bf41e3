using StreamCoord.Log.Segments;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Maintenance;

/// <summary>
/// Keeps the large files that compaction replaces open until after the swap. Otherwise the file system would free each one at once, under
/// the log's lock, and delay every flush on the disk. Use only on the maintenance thread.
/// </summary>
internal sealed class ReplacedFiles(ILogDisk disk) : IDisposable
{
    /// <summary>Freeing a step counts as this much I/O, which leaves gaps for other flushes.</summary>
    private const int StepCostBytes = LargeFiles.StepBytes / 4;

    private readonly List<(Segment Segment, ILogFile File)> _held = [];

    /// <summary>Opens the files. Call under the log's lock, before they are unlinked.</summary>
    public void Hold(IEnumerable<Segment> segments)
    {
        foreach (Segment segment in segments.Where(segment => segment.SizeBytes > LargeFiles.StepBytes))
        {
            _held.Add((segment, disk.Open(segment.LogPath)));
        }
    }

    /// <summary>
    /// Shrinks the files, and yields the cost of each step. Call only after the swap is durable. A file that still has a reader is freed
    /// when that closes it.
    /// </summary>
    public IEnumerable<long> FreeInSteps() =>
        _held.Where(held => held.Segment.IsClosed).SelectMany(held => held.File.ShrinkInSteps()).Select(_ => (long)StepCostBytes);

    public void Dispose() => _held.ForEach(held => held.File.Dispose());
}
