using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;
using StreamCoord.Logins;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// The provider's signing keys. A fetch replaces all of them, and a failed one keeps them. One fetch runs at a time. Thread-safe.
/// </summary>
/// <remarks>
/// The library's ConfigurationManager does not fit: it refreshes in the background, so a login cannot wait for a new key, and it keeps
/// accepting withdrawn keys as "last known good".
/// </remarks>
internal sealed partial class OpenIdKeys(OAuthSettings settings, TimeProvider time, ILogger logger) : IDisposable
{
    private const int DocumentBytesMax = 1024 * 1024;

    private static readonly TimeSpan ProviderTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The pause between fetches, so that forged tokens cannot flood the provider.</summary>
    private static readonly TimeSpan FetchInterval = TimeSpan.FromSeconds(1);

    private readonly HttpClient _http = CreateClient();

    // Guards the two tasks. All callers that arrive before a fetch has sent its request share it.
    private readonly Lock _lock = new();
    private Task _fetching = Task.CompletedTask;
    private Task<KeySet>? _queued;

    private volatile KeySet _current = new([], null, null, null);

    /// <summary>Creates a client that limits the time and size of the provider's responses.</summary>
    public static HttpClient CreateClient() =>
        new(new SocketsHttpHandler { SslOptions = new CertificateTrust(null) { DownloadsIssuers = true }.Apply(new()) })
        {
            Timeout = ProviderTimeout,
            MaxResponseContentBufferSize = DocumentBytesMax,
        };

    /// <summary>Returns the keys, after fetching them if they are older than <see cref="OAuthSettings.JwksRefreshMs"/>.</summary>
    public async ValueTask<KeySet> GetAsync()
    {
        KeySet known = _current;
        if (known.FetchedAt is { } fetchedAt && time.GetElapsedTime(fetchedAt).TotalMilliseconds < settings.JwksRefreshMs)
        {
            return known;
        }
        Task<KeySet> fetching = FetchAsync();
        // While the provider is down, logins do not wait for each attempt to time out.
        return known is { Problem: not null, FetchedAt: not null } ? known : await fetching;
    }

    /// <summary>Returns the result of a fetch that starts after this call.</summary>
    public Task<KeySet> FetchAsync()
    {
        lock (_lock)
        {
            _queued ??= FetchAfterAsync(_fetching);
            return _queued;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private async Task<KeySet> FetchAfterAsync(Task earlier)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            (_queued, _fetching) = (null, Task.WhenAll(done.Task, Task.Delay(FetchInterval, time)));
        }
        try
        {
            return _current = await DownloadAsync();
        }
#pragma warning disable CA1031 // A provider can fail in any way, and the logins that need it report the reason.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            string problem =
                $"The keys of the OpenID provider {settings.JwksUrl?.ToString() ?? settings.Issuer} cannot be fetched: "
                + failure.GetBaseException().Message.ReplaceLineEndings(" ");
            if (_current.Problem is null)
            {
                LogFailed(logger, problem);
            }
            return _current = _current with { Problem = problem };
        }
        finally
        {
            done.SetResult();
        }
    }

    private async Task<KeySet> DownloadAsync()
    {
        long startedAt = time.GetTimestamp();
        Uri address = settings.JwksUrl ?? settings.Discovery;
        OpenIdConnectConfiguration? provider = settings.JwksUrl is null ? new(await _http.GetStringAsync(address)) : null;
        if (provider is not null)
        {
            address =
                Uri.TryCreate(provider.JwksUri, UriKind.Absolute, out Uri? keys)
                && (keys.Scheme == Uri.UriSchemeHttps || keys.Scheme == address.Scheme)
                    ? keys
                    : throw new InvalidDataException("Its configuration has no jwks_uri that begins with https://.");
        }
        var found = new JsonWebKeySet(await _http.GetStringAsync(address));
        // A provider always has a key, so this is another document, such as an error page.
        return found.GetSigningKeys() is { Count: > 0 } signing
            ? new KeySet([.. signing], provider?.Issuer, startedAt, null)
            : throw new InvalidDataException($"{address} lists no signing keys.");
    }

    [LoggerMessage(5160, LogLevel.Warning, "{Problem} Until it responds, only tokens signed with keys fetched earlier are accepted.")]
    private static partial void LogFailed(ILogger logger, string problem);

    /// <summary>What is known about the provider. Immutable.</summary>
    /// <param name="Keys">The keys of the last successful fetch.</param>
    /// <param name="Issuer">The name that the provider gives itself, if it was discovered.</param>
    /// <param name="FetchedAt">The timestamp of that fetch; null if there was none.</param>
    /// <param name="Problem">Why the last fetch failed; null if it succeeded.</param>
    internal sealed record KeySet(IReadOnlyList<SecurityKey> Keys, string? Issuer, long? FetchedAt, string? Problem);
}
