using System.Text;
using System.Text.Json;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Silo.Tests.Http;

/// <summary>A silo that is called over HTTP. Every response is checked against the silo's OpenAPI document.</summary>
public sealed class ApiSilo : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();

    public SiloProcess Silo { get; private set; } = null!;

    internal ApiDocument Document { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Silo = await SiloProcess.StartAsync(_directory.Path);
        Document = new ApiDocument(await Silo.Http.GetStringAsync("/openapi/v1.json"));
    }

    public async ValueTask DisposeAsync()
    {
        await Silo.DisposeAsync();
        _directory.Dispose();
    }

    /// <summary>Sends a request such as "POST /v1/topics".</summary>
    internal async Task<Reply> SendAsync(string call, string? body = null, string? password = null)
    {
        string[] words = call.Split(' ');
        using var request = new HttpRequestMessage(new HttpMethod(words[0]), words[1]);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        request.Headers.Add("X-Session-Password", password is null ? [] : [password]);
        using HttpResponseMessage response = await Silo.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        string? type = response.Content.Headers.ContentType?.MediaType;
        var reply = new Reply((int)response.StatusCode, type == "text/event-stream" ? "" : await response.Content.ReadAsStringAsync());
        if (reply.Text is not "" && (type == "application/json" || type?.EndsWith("+json", StringComparison.Ordinal) == true))
        {
            Document.Check(words[0], words[1], reply);
        }
        return reply;
    }

    /// <summary>Like <see cref="SendAsync"/>, for a request that must succeed.</summary>
    internal async Task<JsonElement> CallAsync(string call, string? body = null, string? password = null)
    {
        Reply reply = await SendAsync(call, body, password);
        Assert.True(reply.Status < 300, $"{call}: {reply}");
        return reply.Text is "" ? default : reply.Json;
    }
}

internal sealed record Reply(int Status, string Text)
{
    public JsonElement Json => JsonElement.Parse(Text);

    public override string ToString() => $"{Status} {Text}";
}
