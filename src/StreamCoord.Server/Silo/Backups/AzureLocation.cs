using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Azure.Core;
using Azure.Identity;
using Azure.Storage;
using Azure.Storage.Blobs;
using StreamCoord.Grains.Backups;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Backups;

/// <summary>Opens a container. Only this class and <see cref="AzureStore"/> name Azure's SDK, so nothing else loads it.</summary>
internal static partial class AzureLocation
{
    private const int RetriesMax = 3;

    [GeneratedRegex("^(?i:azure)://(?<container>[a-z0-9][a-z0-9-]{1,61}[a-z0-9])(/(?<prefix>[^?]*))?$")]
    private static partial Regex Pattern { get; }

    /// <summary>Returns the store at <c>azure://container/prefix</c>, without accessing it.</summary>
    /// <exception cref="StartRefusedException">A value is wrong. The message omits it, because it may contain keys.</exception>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static IBackupStore Open(string location, AzureSettings settings, string use)
    {
        Match match = Pattern.Match(location);
        string[] folders = match.Groups["prefix"].Value.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return match.Success && !folders.Any(folder => folder is "." or "..")
            ? new AzureStore(
                Connect(settings).GetBlobContainerClient(match.Groups["container"].Value),
                string.Concat(folders.Select(folder => $"{folder}/"))
            )
            : throw new StartRefusedException($"The {use} location must be azure://container/prefix with a valid container name.");
    }

    private static BlobServiceClient Connect(AzureSettings settings)
    {
        // The SDK's newest version reaches some regions only months after its release.
        var options = new BlobClientOptions(BlobClientOptions.ServiceVersion.V2024_11_04)
        {
            Retry = { MaxRetries = RetriesMax },
            TransferValidation = { Upload = { ChecksumAlgorithm = StorageChecksumAlgorithm.MD5 } },
        };
        if (settings.Identity != AzureIdentity.None)
        {
            return new BlobServiceClient(CheckEndpoint(settings.Endpoint), CreateCredential(settings.Identity), options);
        }
        try
        {
            return new BlobServiceClient(settings.ConnectionString ?? "", options);
        }
        catch (Exception failure) when (failure is FormatException or ArgumentException)
        {
            throw new StartRefusedException(
                "Azure needs a valid StreamCoord:Backup:Azure:ConnectionString or AZURE_STORAGE_CONNECTION_STRING, "
                    + "or StreamCoord:Backup:Azure:Identity."
            );
        }
    }

    private static TokenCredential CreateCredential(AzureIdentity identity) =>
        identity == AzureIdentity.Workload
            ? new WorkloadIdentityCredential()
            : new ManagedIdentityCredential(
                Environment.GetEnvironmentVariable("AZURE_CLIENT_ID") is { Length: > 0 } client
                    ? ManagedIdentityId.FromUserAssignedClientId(client)
                    : ManagedIdentityId.SystemAssigned
            );

    private static Uri CheckEndpoint(string? endpoint) =>
        Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? url) && url is { Scheme: "https", UserInfo: "", Query: "", Fragment: "" }
            ? url
            : throw new StartRefusedException(
                "StreamCoord:Backup:Azure:Identity needs StreamCoord:Backup:Azure:Endpoint, such as https://account.blob.core.windows.net."
            );
}
