using System.Net;
using Microsoft.AspNetCore.Http;
using StreamCoord.Api;

namespace StreamCoord.WebConsole.Hosting;

/// <summary>Downloads, which need an HTTP response rather than the page's WebSocket.</summary>
internal sealed class DownloadRoute(ConsoleOptions options)
{
    /// <summary>Relays a response of the API as a file that the browser saves and never renders.</summary>
    public async Task DownloadAsync(HttpContext context)
    {
        string source = $"{context.Request.Query["source"]}";
        if (!Downloads.Includes(source))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }
        using var api = new BrowserClient(options, context.User);
        try
        {
            using HttpResponseMessage response = await api.OpenAsync(
                HttpMethod.Parse(context.Request.Method),
                source,
                context.RequestAborted
            );
            Stream body = await response.Content.ReadAsStreamAsync(context.RequestAborted);
            string name = response.Content.Headers.ContentDisposition?.FileName?.Trim('"') ?? "download.bin";
            await Results.Stream(body, "application/octet-stream", name).ExecuteAsync(context);
        }
        catch (HttpRequestException failure) when (!context.Response.HasStarted)
        {
            await Results.Text(failure.Message, statusCode: (int)(failure.StatusCode ?? HttpStatusCode.BadGateway)).ExecuteAsync(context);
        }
    }
}
