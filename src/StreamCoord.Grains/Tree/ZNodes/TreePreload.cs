using StreamCoord.Coordination.Tree;
using StreamCoord.Log.Storage;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Reads the newest checkpoint in parallel with building the silo, which occupies one core for most of startup. Only an optimization: on
/// failure, normal startup reads the checkpoint again and reports the error.
/// </summary>
/// <remarks>Owns the loaded tree until it is taken, which happens at most once.</remarks>
internal sealed class TreePreload
{
    private Task<ZNodeTree?> _reading;

    private TreePreload(Task<ZNodeTree?> reading) => _reading = reading;

    /// <summary>Reads nothing.</summary>
    public static TreePreload None => new(Task.FromResult<ZNodeTree?>(null));

    /// <summary>Starts reading. The caller must hold the data directory's lock.</summary>
    public static TreePreload Begin(string dataDirectory) =>
        new(
            Task.Factory.StartNew(
                () => TryRead(ZNodePlace.In(dataDirectory)),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
        );

    /// <summary>Takes the preloaded tree. Returns null if there is none or it was already taken.</summary>
    internal Task<ZNodeTree?> TakeAsync() => Interlocked.Exchange(ref _reading, Task.FromResult<ZNodeTree?>(null));

    private static ZNodeTree? TryRead(ZNodePlace place)
    {
        try
        {
            var files = new CheckpointFiles(new PhysicalDisk(), place);
            return files.List() is [var newest, ..] ? files.TryRead(newest) : null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or TreeFormatException)
        {
            return null;
        }
    }
}
