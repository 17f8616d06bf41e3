using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.Log.Storage;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Warns at startup if the data directory is accessible to all users. Does not change the mode, which may be intentional. Stateless.
/// </summary>
internal sealed partial class OpenDirectoryReport(ZNodePlace place, ILogger<OpenDirectoryReport> logger) : IHostedService
{
    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        string directory = Path.GetDirectoryName(place.Directory)!;
        if (!OperatingSystem.IsWindows() && DiskPaths.Exists(directory) && IsOpen(new DirectoryInfo(directory)))
        {
            LogOpen(logger, directory);
        }
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    // Kubernetes gives the root of a volume the mode 2775, which the silo may not change. Its own entries decide then.
    private static bool IsOpen(DirectoryInfo directory) =>
        (directory.UnixFileMode & Others) != 0
        && (
            (directory.UnixFileMode & (UnixFileMode.SetGroup | UnixFileMode.OtherWrite)) != UnixFileMode.SetGroup
            || DiskPaths.List(directory.FullName).Any(entry => !SystemFiles.Contains(entry.Name) && (entry.UnixFileMode & Others) != 0)
        );

    [LoggerMessage(
        2804,
        LogLevel.Warning,
        "Every user of this machine can access the data directory {Path}. To restrict access, run: chmod -R go-rwx."
    )]
    private static partial void LogOpen(ILogger logger, string path);
}
