using System.Net.Http.Headers;
using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace StreamCoord.Cli.Http;

/// <summary>
/// A client for the HTTP gateway of any silo. Owns its connections. Reports errors as <see cref="CliException"/>. Safe for concurrent use.
/// </summary>
internal sealed class GatewayClient : IDisposable
{
    private readonly HttpClient _http;
    private string? _cluster;

    /// <summary>Creates a client for a gateway.</summary>
    /// <param name="url">The gateway's base URL.</param>
    /// <param name="user">Credentials as user:password, or null.</param>
    /// <param name="authorities">A PEM file with the trusted CA certificates; null for the system trust store.</param>
    public GatewayClient(Uri url, string? user, string? authorities = null)
    {
        // No timeout: streams and imports can run indefinitely. Ctrl-C cancels them.
        _http = new HttpClient(HandlerFor(authorities)) { BaseAddress = url, Timeout = Timeout.InfiniteTimeSpan };
        if (user is not null)
        {
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes(user))
            );
        }
    }

    /// <summary>Whether requests carry credentials.</summary>
    public bool HasUser => _http.DefaultRequestHeaders.Authorization is not null;

    /// <summary>Escapes a name for use in a URL.</summary>
    public static string Escape(string name) => Uri.EscapeDataString(name);

    /// <summary>Creates a JSON request body.</summary>
    public static HttpContent Json(JsonNode body, string mediaType = "application/json") =>
        new StringContent(body.ToJsonString(), Encoding.UTF8, mediaType);

    /// <summary>Returns the cluster's base path in the v3 API.</summary>
    public async Task<string> ClusterPathAsync(CancellationToken stop)
    {
        _cluster ??= (string)(await GetAsync("/v3/clusters", stop))["data"]![0]!["cluster_id"]!;
        return $"/v3/clusters/{Escape(_cluster)}";
    }

    /// <summary>Gets a resource as JSON.</summary>
    public async Task<JsonNode> GetAsync(string path, CancellationToken stop) =>
        await SendAsync(HttpMethod.Get, path, null, stop) ?? new JsonObject();

    /// <summary>Gets a resource, or null if it does not exist.</summary>
    public async Task<JsonNode?> FindAsync(string path, CancellationToken stop)
    {
        using HttpResponseMessage response = await AskAsync(new HttpRequestMessage(HttpMethod.Get, path), stop);
        return response.StatusCode == System.Net.HttpStatusCode.NotFound ? null : await ReadAsync(response, stop);
    }

    /// <summary>Sends a request and returns the response body, if any.</summary>
    public Task<JsonNode?> SendAsync(HttpMethod method, string path, HttpContent? body, CancellationToken stop) =>
        SendAsync(new HttpRequestMessage(method, path) { Content = body }, stop);

    /// <summary>Sends a request and returns the response body, if any.</summary>
    public async Task<JsonNode?> SendAsync(HttpRequestMessage request, CancellationToken stop)
    {
        using HttpResponseMessage response = await AskAsync(request, stop);
        return await ReadAsync(response, stop);
    }

    /// <summary>Follows a stream of server-sent events to its end.</summary>
    public async IAsyncEnumerable<SseItem<string>> StreamAsync(HttpRequestMessage request, [EnumeratorCancellation] CancellationToken stop)
    {
        using HttpResponseMessage response = await OpenAsync(request, stop);
        await using Stream body = await response.Content.ReadAsStreamAsync(stop);
        await foreach (SseItem<string> item in SseParser.Create(body).EnumerateAsync(stop))
        {
            yield return item;
        }
    }

    /// <summary>Opens a streamed response. The caller must dispose it.</summary>
    public Task<HttpResponseMessage> OpenAsync(HttpMethod method, string path, CancellationToken stop) =>
        OpenAsync(new HttpRequestMessage(method, path), stop);

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private async Task<HttpResponseMessage> OpenAsync(HttpRequestMessage request, CancellationToken stop)
    {
        HttpResponseMessage response = await AskAsync(request, stop);
        if (!response.IsSuccessStatusCode)
        {
            using (response)
            {
                throw await RefusalAsync(response, stop);
            }
        }
        return response;
    }

    private async Task<HttpResponseMessage> AskAsync(HttpRequestMessage request, CancellationToken stop)
    {
        try
        {
            return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
        }
        catch (HttpRequestException failure) when (failure.GetBaseException() is AuthenticationException untrusted)
        {
            throw new CliException(
                ExitCodes.Unreachable,
                $"{_http.BaseAddress} has a certificate that cannot be trusted: "
                    + $"{untrusted.Message} Specify its CA file with --cacert or STREAMCOORD_CACERT."
            );
        }
        catch (HttpRequestException failure)
            when (request.Content is LineContent
                && failure.HttpRequestError != HttpRequestError.ConnectionError
                && failure.GetBaseException() is SocketException or IOException
            )
        {
            throw new CliException(
                ExitCodes.Unreachable,
                $"{_http.BaseAddress} closed the connection during the upload: "
                    + $"{failure.GetBaseException().Message} Some records may have been stored. See the silo's log for details."
            );
        }
        catch (HttpRequestException failure)
        {
            throw new CliException(
                ExitCodes.Unreachable,
                $"No response from {_http.BaseAddress}: "
                    + $"{failure.GetBaseException().Message} Is a silo running there? Set the address with --url or STREAMCOORD_URL."
            );
        }
    }

    private static SocketsHttpHandler HandlerFor(string? authorities)
    {
        var handler = new SocketsHttpHandler();
        if (authorities is not null)
        {
            var policy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            try
            {
                policy.CustomTrustStore.ImportFromPemFile(authorities);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException)
            {
                throw new CliException(
                    ExitCodes.Usage,
                    $"The certificates of --cacert, '{authorities}', cannot be read: {failure.Message}"
                );
            }
            handler.SslOptions.CertificateChainPolicy = policy;
        }
        return handler;
    }

    private static async Task<JsonNode?> ReadAsync(HttpResponseMessage response, CancellationToken stop)
    {
        if (!response.IsSuccessStatusCode)
        {
            throw await RefusalAsync(response, stop);
        }
        string text = await response.Content.ReadAsStringAsync(stop);
        return text.Length == 0 ? null : JsonNode.Parse(text);
    }

    private static async Task<CliException> RefusalAsync(HttpResponseMessage response, CancellationToken stop)
    {
        string text = await response.Content.ReadAsStringAsync(stop);
        JsonNode? error = Parse(text);
        return new CliException(
            ExitCodes.Refused,
            MessageOf(error) ?? $"The gateway returned {(int)response.StatusCode} {response.ReasonPhrase}."
        )
        {
            FailedOperation = FailedOperationOf(error),
            Imported = (long?)error?["imported"],
            Resume = TextOf(error, "resume"),
        };
    }

    private static JsonObject? Parse(string text)
    {
        try
        {
            return JsonNode.Parse(text) as JsonObject;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string? MessageOf(JsonNode? error)
    {
        string? code = TextOf(error, "code");
        string? message = TextOf(error, "message") ?? TextOf(error, "detail") ?? TextOf(error, "title");
        return code is null || message is null ? message ?? code : $"{code}: {message}";
    }

    private static string? TextOf(JsonNode? error, string member) =>
        error?[member] is JsonValue value && value.TryGetValue(out string? text) ? text : null;

    // In a multi, all operations before the failed one report Ok.
    private static int? FailedOperationOf(JsonNode? error) =>
        (error?["results"] as JsonArray)?.ToList().FindIndex(result => result?.ToString() != "Ok") is >= 0 and var failed ? failed : null;
}
