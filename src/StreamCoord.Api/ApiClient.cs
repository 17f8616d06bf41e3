using System.Net;
using System.Net.Http.Headers;
using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace StreamCoord.Api;

/// <summary>
/// A client for the HTTP API of any silo, shared by the tool and the console. Owns its handler. Throws
/// <see cref="HttpRequestException"/>, with the status and the server's message if the request was rejected. Safe for concurrent use.
/// </summary>
public class ApiClient(Uri address, HttpMessageHandler handler) : IDisposable
{
    /// <summary>The User-Agent of the console. The audit log reports its requests with the listener <c>console</c>.</summary>
    public const string ConsoleAgent = "StreamCoord-Console";

    /// <summary>The cookie that <c>POST /v1/login</c> sets.</summary>
    public const string LoginCookie = "streamcoord_login";

    /// <summary>The header with which a request depends on what its caller has seen.</summary>
    public const string ConditionHeader = "StreamCoord-If";

    // No timeout: streams and imports can run indefinitely. Callers cancel them.
    private readonly HttpClient _http = new(handler) { BaseAddress = address, Timeout = Timeout.InfiniteTimeSpan };
    private V3Api? _cluster;

    /// <summary>The base address.</summary>
    public Uri Address => _http.BaseAddress!;

    /// <summary>Headers for all requests. Set them before the first one.</summary>
    public HttpRequestHeaders Headers => _http.DefaultRequestHeaders;

    /// <summary>Appends query parameters, leaving out those that are null or empty.</summary>
    public static string Query(string path, params IEnumerable<(string Name, object? Value)> parameters) =>
        QueryParameter.Append(path, parameters.Select(each => QueryParameter.OfText(each.Name, each.Value)));

    /// <summary>Gets a resource as one of the models.</summary>
    public Task<T> GetAsync<T>(string path, CancellationToken stop) => SendAsync<T>(HttpMethod.Get, path, null, stop);

    /// <summary>Gets a resource as one of the models, or null if it does not exist.</summary>
    public async Task<T?> FindAsync<T>(string path, CancellationToken stop)
        where T : class => (await FindAsync(path, stop))?.Deserialize(ApiJson.Of<T>());

    /// <summary>Sends a request whose response is one of the models.</summary>
    public Task<T> SendAsync<T>(HttpMethod method, string path, HttpContent? body, CancellationToken stop) =>
        SendAsync<T>(new HttpRequestMessage(method, path) { Content = body }, stop);

    /// <summary>Sends a request whose response is one of the models.</summary>
    public async Task<T> SendAsync<T>(HttpRequestMessage request, CancellationToken stop)
    {
        using HttpResponseMessage response = await OpenAsync(request, stop);
        return (await response.Content.ReadFromJsonAsync(ApiJson.Of<T>(), stop))!;
    }

    /// <summary>Escapes a name for use in a URL.</summary>
    public static string Escape(string name) => Uri.EscapeDataString(name);

    /// <summary>Creates a request body from one of the models.</summary>
    public static HttpContent Json<T>(T model, string mediaType = "application/json") =>
        new StringContent(JsonSerializer.Serialize(model, ApiJson.Of<T>()), Encoding.UTF8, mediaType);

    /// <summary>Returns the cluster's base path in the v3 API.</summary>
    public async Task<string> ClusterPathAsync(CancellationToken stop) => (await FindClusterAsync(stop)).Root.ToString();

    internal async Task<V3Api> FindClusterAsync(CancellationToken stop) =>
        _cluster ??= new((await this.SendAsync(ClusterApi.List(), stop)).Data.First().ClusterId);

    /// <summary>Gets a resource as JSON.</summary>
    public async Task<JsonNode> GetAsync(string path, CancellationToken stop) =>
        await SendAsync(HttpMethod.Get, path, null, stop) ?? new JsonObject();

    /// <summary>Gets a resource, or null if it does not exist.</summary>
    public async Task<JsonNode?> FindAsync(string path, CancellationToken stop)
    {
        using HttpResponseMessage response = await AskAsync(new HttpRequestMessage(HttpMethod.Get, path), stop);
        return response.StatusCode == HttpStatusCode.NotFound ? null : await ReadAsync(response, stop);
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

    /// <summary>Sends a request, and returns false if its resource does not exist, or on request if the status is 422.</summary>
    internal async Task<bool> SendIfExistsAsync(HttpRequestMessage request, CancellationToken stop, bool orIsInvalid = false)
    {
        using HttpResponseMessage response = await AskAsync(request, stop);
        return
            response.IsSuccessStatusCode
            || response.StatusCode == HttpStatusCode.NotFound
            || (orIsInvalid && response.StatusCode == HttpStatusCode.UnprocessableEntity)
            ? response.IsSuccessStatusCode
            : throw await RefusalAsync(response, stop);
    }

    /// <summary>Follows a stream of server-sent events to its end.</summary>
    public IAsyncEnumerable<SseItem<string>> StreamAsync(HttpRequestMessage request, CancellationToken stop) =>
        StreamAsync(request, (_, data) => Encoding.UTF8.GetString(data), stop);

    /// <summary>Follows a stream of server-sent events to its end, and parses each from its bytes.</summary>
    public async IAsyncEnumerable<SseItem<T>> StreamAsync<T>(
        HttpRequestMessage request,
        SseItemParser<T> parse,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        using HttpResponseMessage response = await OpenAsync(request, stop);
        await using Stream body = await response.Content.ReadAsStreamAsync(stop);
        await foreach (SseItem<T> item in SseParser.Create(body, parse).EnumerateAsync(stop))
        {
            yield return item;
        }
    }

    /// <summary>Opens a streamed response. The caller must dispose it.</summary>
    public Task<HttpResponseMessage> OpenAsync(HttpMethod method, string path, CancellationToken stop) =>
        OpenAsync(new HttpRequestMessage(method, path), stop);

    /// <summary>Opens a streamed response. The caller must dispose it.</summary>
    public async Task<HttpResponseMessage> OpenAsync(HttpRequestMessage request, CancellationToken stop)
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

    /// <inheritdoc/>
    public void Dispose()
    {
        _http.Dispose();
        GC.SuppressFinalize(this);
    }

    /// <summary>Sends a request and waits for the response headers.</summary>
    protected virtual async Task<HttpResponseMessage> AskAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri is { IsAbsoluteUri: false } relative)
        {
            // Uri drops a final %20 from a URL that has other escapes, which would name another object. A fragment is never sent.
            request.RequestUri = new Uri($"{relative.OriginalString}#", UriKind.Relative);
        }
        try
        {
            return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        }
        catch (SocketException reset)
        {
            // HttpClient does not wrap a reset that arrives just after it has connected.
            throw new HttpRequestException(HttpRequestError.ConnectionError, reset.Message, reset);
        }
    }

    /// <summary>Creates the exception for a rejected request.</summary>
    protected virtual Exception Refusal(HttpStatusCode status, string message, JsonNode? problem) =>
        new HttpRequestException(message, null, status);

    private async Task<Exception> RefusalAsync(HttpResponseMessage response, CancellationToken stop)
    {
        JsonNode? error = Parse(await response.Content.ReadAsStringAsync(stop));
        return Refusal(
            response.StatusCode,
            MessageOf(error) ?? $"The gateway returned {(int)response.StatusCode} {response.ReasonPhrase}.",
            error
        );
    }

    private async Task<JsonNode?> ReadAsync(HttpResponseMessage response, CancellationToken stop)
    {
        if (!response.IsSuccessStatusCode)
        {
            throw await RefusalAsync(response, stop);
        }
        string text = await response.Content.ReadAsStringAsync(stop);
        return text.Length == 0 ? null : JsonNode.Parse(text);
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
        string? message = TextOf(error, "message") ?? TextOf(error, "detail") ?? TextOf(error, "title") ?? TextOf(error, "error");
        // The REST Proxy's prefix tells people nothing.
        message = message?.Replace("Payload error. ", "", StringComparison.Ordinal);
        return code is null || message is null ? message ?? code : $"{code}: {message}";
    }

    /// <summary>Returns a string member of an error document, or null.</summary>
    protected static string? TextOf(JsonNode? error, string member) =>
        error?[member] is JsonValue value && value.TryGetValue(out string? text) ? text : null;
}
