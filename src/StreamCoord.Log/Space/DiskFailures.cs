using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Space;

/// <summary>Remembers that a disk fails writes for another reason than lack of space, as a read-only one does. Thread-safe.</summary>
public sealed class DiskFailures
{
    // A failing disk may be tried only now and then, and a healthy one may have nothing to flush.
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private readonly string _directory;
    private readonly TimeProvider _time;

    // Null if a flush has succeeded since.
    private volatile Failure? _last;

    internal DiskFailures(string directory, TimeProvider time) => (_directory, _time) = (directory, time);

    /// <summary>Describes the latest failure, unless it is over; otherwise null.</summary>
    public string? Problem =>
        _last is { } last && _time.GetElapsedTime(last.Timestamp) < Memory
            ? $"The disk of '{_directory}' fails writes: {last.Reason}. Repair or replace it, and restart the silo."
            : null;

    internal void Note(IOException failure)
    {
        if (!DiskErrors.IsFull(failure))
        {
            // Without the file's path, so that all failures are one problem.
            string reason = failure.InnerException is UnauthorizedAccessException ? "Permission denied" : failure.Message.Split(" : ")[0];
            _last = new Failure(reason.TrimEnd('.'), _time.GetTimestamp());
        }
    }

    internal void NoteFlushed()
    {
        if (_last is not null)
        {
            _last = null;
        }
    }

    private sealed record Failure(string Reason, long Timestamp);
}
