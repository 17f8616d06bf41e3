using System.CommandLine;
using System.IO.Compression;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Http;
using StreamCoord.Log.Storage;
using StreamCoord.Silo.Backups;

namespace StreamCoord.Cli.Commands;

/// <summary>
/// <c>debug bundle</c>. A cluster in trouble answers only some requests, so one that fails is noted, and the others go on.
/// </summary>
internal static class DebugCommands
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private static readonly Argument<FileInfo> File = new("file")
    {
        Description = "The zip file, which must not exist.",
        DefaultValueFactory = _ => new("streamcoord-bundle.zip"),
    };
    private static readonly Option<Uri[]> Silos = new("--silo")
    {
        Description = "The HTTP gateway of another silo, for its options, log and metrics. Repeatable.",
        CustomParser = result => [.. result.Tokens.Select(token => CommandLine.ParseUrl(result, token.Value)).OfType<Uri>()],
    };

    // None of them returns records, znodes' data or credentials.
    private static readonly (string File, ApiRoute Route)[] OfCluster =
    [
        ("overview.json", ClusterApi.Overview()),
        ("brokers.json", BrokerApi.List().With(limit: 1000)),
        ("quorum.json", ClusterApi.Quorum()),
        ("balance.json", BalanceApi.Status()),
        ("topics.json", TopicApi.List(withInternal: "true").With(limit: 1000)),
        ("groups.json", GroupApi.List().With(limit: 1000)),
        ("queues.json", QueueApi.List().With(limit: 1000)),
        ("mirrors.json", MirrorApi.List()),
        ("tables.json", TableApi.List()),
        ("tier.json", TierApi.Status()),
        ("decisions.json", ClusterApi.Decisions().With(limit: 1000)),
    ];
    private static readonly (string File, ApiRoute Route)[] OfSilo =
    [
        ("problems.txt", HealthApi.Problems()),
        ("metrics.txt", HealthApi.Metrics()),
    ];

    public static CommandGroup All() =>
        new(
            "debug",
            "Help for bug reports.",
            [
                (
                    new Command("bundle", "Write the status, problems, options and logs to a file, without secrets.") { File, Silos },
                    BundleAsync
                ),
            ]
        );

    private static async Task<int> BundleAsync(Invocation call)
    {
        FileInfo file = call.Value(File);
        if (DiskPaths.Exists(file.FullName))
        {
            throw new CliException(ExitCodes.Refused, $"'{file}' exists. Delete it, or name another file.");
        }
        // Without any silo, that is the error, and there is nothing to write.
        (await call.Gateway.OpenAsync(HealthApi.Live(), call.Stop)).Dispose();
        var bundle = new Bundle(call);
        await bundle.AddAllAsync(call.Gateway, "", OfCluster);
        foreach (Uri url in (call.Value(Silos) ?? []).Prepend(call.Gateway.Address).Distinct())
        {
            using GatewayClient silo = CommandLine.Connect(call.Arguments, url);
            await bundle.AddSiloAsync(silo, $"silo-{url.IdnHost.Replace(':', '-')}-{url.Port}/");
        }
        await bundle.WriteAsync(file);
        call.Print(
            new JsonObject { ["file"] = file.FullName, ["missing"] = bundle.Missing.Count },
            $"Wrote {file.FullName}. It has names and addresses, so read it before you share it."
                + (bundle.Missing.Count == 0 ? "" : " Its missing.txt says what could not be read.")
        );
        return bundle.HasFailed ? ExitCodes.Refused : ExitCodes.Done;
    }

    private sealed class Bundle(Invocation call)
    {
        private readonly Dictionary<string, string> _files = [];

        public List<string> Missing { get; } = [];

        /// <summary>False if only such parts are missing as this cluster does not have, like the quorum of one silo.</summary>
        public bool HasFailed { get; private set; }

        public async Task AddAllAsync(GatewayClient silo, string folder, (string File, ApiRoute Route)[] parts)
        {
            foreach ((string file, ApiRoute route) in parts)
            {
                if (await TryReadAsync(silo, folder + file, route) is { } text)
                {
                    _files[folder + file] = text;
                }
            }
        }

        public async Task AddSiloAsync(GatewayClient silo, string folder)
        {
            await AddAllAsync(silo, folder, OfSilo);
            if (await TryReadAsync(silo, $"{folder}options.txt and log.txt", BrokerApi.Diagnostics()) is { } json)
            {
                SiloDiagnostics found = JsonSerializer.Deserialize(json, ApiJson.Default.SiloDiagnostics)!;
                _files[$"{folder}version.txt"] = $"Node {found.BrokerId}: {found.Version}, {found.Platform}";
                _files[$"{folder}options.txt"] = string.Join('\n', found.Options.Select(option => $"{option.Key}={option.Value}"));
                _files[$"{folder}log.txt"] = string.Join('\n', found.Log);
            }
        }

        public async Task WriteAsync(FileInfo file)
        {
            _files["missing.txt"] = string.Join('\n', Missing);
            await using FileStream target = PrivateFile.Create(file.FullName);
            await using ZipArchive zip = await ZipArchive.CreateAsync(
                target,
                ZipArchiveMode.Create,
                leaveOpen: true,
                entryNameEncoding: null,
                call.Stop
            );
            foreach ((string name, string text) in _files)
            {
                await using Stream entry = await zip.CreateEntry(name).OpenAsync(call.Stop);
                await entry.WriteAsync(Encoding.UTF8.GetBytes(text), call.Stop);
            }
        }

        private async Task<string?> TryReadAsync(GatewayClient silo, string name, ApiRoute route)
        {
            using var limit = new CancellationTokenSource(Patience, call.Terminal.Time);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Stop, limit.Token);
            try
            {
                using HttpResponseMessage response = await silo.OpenAsync(route, stop.Token);
                return await response.Content.ReadAsStringAsync(stop.Token);
            }
            catch (Exception failure)
                when (failure is CliException or HttpRequestException or OperationCanceledException && !call.Stop.IsCancellationRequested)
            {
                HasFailed |= failure is not CliException { Status: HttpStatusCode.NotFound };
                Missing.Add($"{name}: {(limit.IsCancellationRequested ? "No response in time." : failure.Message)}");
                return null;
            }
        }
    }
}
