using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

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
        if (!OperatingSystem.IsWindows() && Directory.Exists(directory) && (File.GetUnixFileMode(directory) & Others) != 0)
        {
            LogOpen(logger, directory);
        }
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(
        2804,
        LogLevel.Warning,
        "Every user of this machine can access the data directory {Path}. To restrict access, run: chmod -R go-rwx."
    )]
    private static partial void LogOpen(ILogger logger, string path);
}
