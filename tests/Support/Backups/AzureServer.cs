using System.Diagnostics;
using System.Security.Cryptography;

namespace StreamCoord.TestSupport.Backups;

/// <summary>An Azurite process on the loopback address, with an account of its own and no container.</summary>
public sealed class AzureServer : IAsyncDisposable
{
    private const string Account = "tester";
    private const string Listening = "successfully listens on ";

    private readonly TemporaryDirectory _directory = new();
    private readonly string _key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    private readonly Process _process;

    private AzureServer(string node, string script)
    {
        string[] arguments = [script, "--blobHost", "127.0.0.1", "--blobPort", "0", "--location", _directory.Path];
        _process = Process.Start(
            new ProcessStartInfo(node, [.. arguments, "--silent", "--disableTelemetry", "--skipApiVersionCheck"])
            {
                Environment = { ["AZURITE_ACCOUNTS"] = $"{Account}:{_key}" },
                RedirectStandardOutput = true,
            }
        )!;
    }

    public string Url { get; private set; } = "";

    public string ConnectionString => $"AccountName={Account};AccountKey={_key};BlobEndpoint={Url}/{Account}";

    /// <summary>The silo options that reach this server.</summary>
    public Dictionary<string, string> Settings => new() { ["Backup:Azure:ConnectionString"] = ConnectionString };

    /// <summary>Starts a server, which the caller must dispose. Skips the test if Azurite is missing.</summary>
    public static async Task<AzureServer> StartAsync()
    {
        string home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        string script = Prerequisite.Find("Azurite", Path.Combine(home, ".cache/streamcoord/azurite/node_modules/.bin/azurite-blob"));
        var server = new AzureServer(Prerequisite.Program("node"), script);
        try
        {
            while (server.Url is "")
            {
                string line = await server._process.StandardOutput.ReadLineAsync().WaitAsync(RealTime.Limit(seconds: 120))
                    ?? throw new InvalidOperationException("Azurite has exited.");
                server.Url = line.Split(Listening) is [_, var url] ? url : "";
            }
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
