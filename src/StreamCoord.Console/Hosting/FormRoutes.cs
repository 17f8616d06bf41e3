using System.Net;
using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.WebConsole.Hosting;

/// <summary>The actions that need an HTTP response rather than the page's WebSocket: cookies and downloads.</summary>
internal sealed partial class FormRoutes(ConsoleOptions options)
{
    private const int FormBytesMax = 16 * 1024;

    public Task SignOutAsync(HttpContext context)
    {
        context.Response.Cookies.Delete(BrowserClient.CookieOf(options), new CookieOptions { Path = ConsoleHosting.Root });
        context.Response.Redirect($"{ConsoleHosting.Root}/?signed-out");
        return Task.CompletedTask;
    }

    public async Task SignInAsync(HttpContext context)
    {
        if (context.Request is not { HasFormContentType: true, ContentLength: <= FormBytesMax })
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }
        IFormCollection form = await context.Request.ReadFormAsync(context.RequestAborted);
        string back = form["back"].ToString() is var page && page.All(c => c is > ' ' and <= '~') ? page : "";
        using var api = new BrowserClient(options, context.User);
        using var request = new HttpRequestMessage(HttpMethod.Post, BrowserClient.LoginPath)
        {
            Content = JsonContent.Create(new Credentials($"{form["user"]}", $"{form["password"]}"), ApiJson.Default.Credentials),
        };
        try
        {
            using HttpResponseMessage response = await api.OpenAsync(request, context.RequestAborted);
            SetCookieHeaderValue cookie = SetCookieHeaderValue
                .ParseList([.. response.Headers.GetValues(HeaderNames.SetCookie)])
                .First(one => one.Name == ApiClient.LoginCookie);
            (cookie.Name, cookie.Path) = (BrowserClient.CookieOf(options), ConsoleHosting.Root);
            // The Origin has the browser's scheme even if a proxy has ended TLS.
            cookie.Secure = context.Request.Headers.Origin.ToString().StartsWith("https:", StringComparison.Ordinal);
            context.Response.Headers.SetCookie = cookie.ToString();
            context.Response.Redirect($"{ConsoleHosting.Root}/{back}");
        }
        catch (HttpRequestException failure)
        {
            string reason = failure.StatusCode == HttpStatusCode.Unauthorized ? "password" : "cluster";
            context.Response.Redirect(ApiClient.Query($"{ConsoleHosting.Root}/signin", ("failed", reason), ("back", back)));
        }
    }

    /// <summary>Relays a response of the API as a file that the browser saves and never renders.</summary>
    public async Task DownloadAsync(HttpContext context)
    {
        string source = $"{context.Request.Query["source"]}";
        if (!Downloads().IsMatch(source))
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

    [GeneratedRegex(@"^/v1/(backups|records:export|tree/data|topics/[\w.-]+/partitions/\d+/records/\d+/value)(\?|\z)")]
    private static partial Regex Downloads();
}
