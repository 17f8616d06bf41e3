using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.TestSupport.Backups;

/// <summary>A MinIO process on the loopback address, with the bucket <c>backups</c>.</summary>
public sealed class S3Server : IAsyncDisposable
{
    /// <summary>The reason to skip a test if MinIO is missing.</summary>
    public const string Missing = "MinIO is not installed. Put minio on the PATH, or install micromamba and run tests/install.sh.";

    /// <summary>The name of the server's only KMS key.</summary>
    public const string KmsKey = "test-key";

    private const string Key = "tester";
    private const string Secret = "not/a+real-secret";

    private static readonly string? Program = (Environment.GetEnvironmentVariable("PATH") ?? "")
        .Split(Path.PathSeparator)
        .Append(Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache/streamcoord/minio/bin"))
        .Select(directory => Path.Combine(directory, "minio"))
        .FirstOrDefault(File.Exists);

    private readonly TemporaryDirectory _directory = new();
    private readonly Process _process;
    private readonly string _address;

    private S3Server()
    {
        using (var probe = new TcpListener(IPAddress.Loopback, 0))
        {
            probe.Start();
            _address = probe.LocalEndpoint.ToString()!;
        }
        Directory.CreateDirectory(_directory.Combine("data/backups"));
        _process = Process.Start(
            new ProcessStartInfo(Program!, ["server", "--quiet", "--address", _address, _directory.Combine("data")])
            {
                Environment =
                {
                    ["HOME"] = _directory.Path,
                    ["MINIO_ROOT_USER"] = Key,
                    ["MINIO_ROOT_PASSWORD"] = Secret,
                    ["MINIO_KMS_SECRET_KEY"] = $"{KmsKey}:{Convert.ToBase64String(new byte[32])}",
                    ["MINIO_UPDATE"] = "off",
                    ["MINIO_CALLHOME_ENABLE"] = "off",
                    ["MINIO_BROWSER"] = "off",
                },
            }
        )!;
    }

    /// <summary>Whether the server can be started.</summary>
    public static bool IsInstalled => Program is not null;

    /// <summary>The silo options that reach this server.</summary>
    public Dictionary<string, string> Settings =>
        new()
        {
            ["Backup:S3:Endpoint"] = $"http://{_address}",
            ["Backup:S3:AccessKeyId"] = Key,
            ["Backup:S3:SecretAccessKey"] = Secret,
        };

    /// <summary>The number of parts of unfinished uploads.</summary>
    public int UnfinishedParts =>
        Directory.GetFiles(_directory.Combine("data/.minio.sys/multipart"), "part.?", SearchOption.AllDirectories).Length;

    /// <summary>Starts a server, which the caller must dispose.</summary>
    public static async Task<S3Server> StartAsync()
    {
        var server = new S3Server();
        try
        {
            await Poll.UntilAsync(async () =>
                await SystemTool.TryRunAsync("curl", "-sf", "--noproxy", "*", $"http://{server._address}/minio/health/cluster") is null
            );
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _directory.Dispose();
    }
}
