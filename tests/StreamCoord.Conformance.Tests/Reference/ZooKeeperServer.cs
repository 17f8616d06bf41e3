using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.Reference;

/// <summary>
/// A real ZooKeeper server from Debian's package, with a free port and its own data directory. Owns the process, which never outlives the
/// tests.
/// </summary>
public sealed class ZooKeeperServer : IAsyncDisposable
{
    private const string ClassPath = "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar";

    /// <summary>Runs Java until standard input closes, which happens whenever the test process exits.</summary>
    private const string UntilInputEnds =
        "exec 3<&0; java \"$@\" </dev/null & server=$!; (cat <&3; kill -9 $server) >/dev/null 2>&1 & wait $server";
    private const int AttemptsMax = 5;
    private static readonly TimeSpan StartLimit = RealTime.Limit(seconds: 120);

    private readonly TemporaryDirectory _directory;
    private readonly Process _process;
    private readonly Task<string> _log;

    private ZooKeeperServer(TemporaryDirectory directory, Process process, int port)
    {
        _directory = directory;
        _process = process;
        _log = process.StandardError.ReadToEndAsync();
        Address = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");
    }

    /// <summary>The listen address.</summary>
    public string Address { get; }

    /// <summary>Starts a server. Retries on another port if the chosen one was taken in the meantime.</summary>
    /// <param name="tickTimeMs">The tick time. Session timeouts range from 2 to 20 ticks.</param>
    /// <param name="superDigest">The superuser, as user:base64(sha1(user:password)).</param>
    /// <param name="properties">Further properties, such as <c>-Dznode.container.checkIntervalMs=500</c>.</param>
    public static Task<ZooKeeperServer> StartAsync(int tickTimeMs, string superDigest, params string[] properties) =>
        StartInAsync(null, tickTimeMs, superDigest, properties);

    /// <summary>Starts a server whose directories data and logs are in a place that outlives it. Disposal is a kill -9.</summary>
    public static async Task<ZooKeeperServer> StartInAsync(string? place, int tickTimeMs, string superDigest, params string[] properties)
    {
        for (int attempt = 1; ; attempt++)
        {
            var directory = new TemporaryDirectory();
            int port = FreePort();
            string config = Path.Combine(directory.Path, "zoo.cfg");
            await File.WriteAllTextAsync(
                config,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"dataDir={place ?? directory.Path}/data\n{(place is null ? "" : $"dataLogDir={place}/logs")}\n"
                        + $"clientPort={port}\nclientPortAddress=127.0.0.1\n"
                        + $"tickTime={tickTimeMs}\nmaxClientCnxns=0\n"
                )
            );
            Process process = Start(config, superDigest, properties);
            if (await ServesAsync(process).WaitAsync(StartLimit))
            {
                return new ZooKeeperServer(directory, process, port);
            }
            process.Dispose();
            directory.Dispose();
            Assert.True(
                attempt < AttemptsMax,
                $"ZooKeeper did not start in {AttemptsMax} attempts. It needs the packages libzookeeper-java and default-jdk-headless."
            );
        }
    }

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync();
        await _log;
        _process.Dispose();
        _directory.Dispose();
    }

    private static Process Start(string config, string superDigest, string[] properties)
    {
        var start = new ProcessStartInfo("sh")
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
            ArgumentList =
            {
                "-c",
                UntilInputEnds,
                "sh",
                "-Xmx256m",
                "-XX:-UsePerfData",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                ClassPath,
                "-Dzookeeper.admin.enableServer=false",
                "-Dzookeeper.extendedTypesEnabled=true",
                "-Dzookeeper.enforceQuota=true",
                "-Dzookeeper.forceSync=no",
                $"-Dzookeeper.DigestAuthenticationProvider.superDigest={superDigest}",
            },
        };
        foreach (string argument in (string[])[.. properties, "org.apache.zookeeper.server.quorum.QuorumPeerMain", config])
        {
            start.ArgumentList.Add(argument);
        }
        return Process.Start(start) ?? throw new InvalidOperationException("ZooKeeper's process did not start.");
    }

    /// <summary>
    /// Returns true once the server starts its container manager, which means it is ready. Returns false if it exits first.
    /// </summary>
    private static async Task<bool> ServesAsync(Process process)
    {
        while (await process.StandardError.ReadLineAsync() is { } line)
        {
            if (line.Contains("Using checkIntervalMs=", StringComparison.Ordinal))
            {
                return true;
            }
        }
        await process.WaitForExitAsync();
        return false;
    }

    private static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
