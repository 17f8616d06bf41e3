using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using StreamCoord.Api;

namespace StreamCoord.WebConsole.Hosting;

/// <summary>Calls the API on behalf of one browser, with its address and login cookie. The console has no rights of its own.</summary>
internal sealed class BrowserClient : ApiClient
{
    private static readonly string[] Logins = [AccessApi.LogIn().Url, AccessApi.LogInWithProvider().Url, AccessApi.LogInWithKerberos().Url];

    private readonly bool _isReadOnly;

    public BrowserClient(ConsoleOptions options, ClaimsPrincipal browser)
        : base(
            options.Api ?? new Uri($"http://{browser.FindFirstValue("host")}"),
            options.CreateHandler(IPAddress.Parse(browser.FindFirstValue("address")!))
        )
    {
        _isReadOnly = options.IsReadOnly;
        Headers.UserAgent.ParseAdd(ConsoleAgent);
        if (browser.FindFirstValue("ticket") is { Length: > 0 } ticket)
        {
            Headers.Add("Cookie", $"{LoginCookie}={Escape(ticket)}");
        }
    }

    /// <summary>Stores what the client needs as claims, the only part of a request that reaches a Blazor circuit.</summary>
    public static ClaimsPrincipal Describe(ConsoleOptions options, HttpContext context) =>
        new(
            new ClaimsIdentity([
                new Claim("host", $"{context.Request.Host}"),
                new Claim("address", $"{context.Connection.RemoteIpAddress}"),
                new Claim("ticket", context.Request.Cookies[CookieOf(options)] ?? ""),
            ])
        );

    /// <summary>
    /// The cookie's name in the browser. Consoles on one machine share cookies, and must not send one to another cluster.
    /// </summary>
    public static string CookieOf(ConsoleOptions options) =>
        options.Api is null ? LoginCookie : $"{LoginCookie}_{Escape(options.Api.Authority)}";

    /// <summary>Whether an exception is a rejected request or a lost connection, which a page shows as a message.</summary>
    public static bool IsExpected(Exception failure) =>
        failure is HttpRequestException or IOException or OperationCanceledException or FormatException;

    /// <summary>Runs an action. Returns the message of an expected failure, or null.</summary>
    public static async Task<string?> TryAsync(Func<Task> action)
    {
        try
        {
            await action();
            return null;
        }
        catch (Exception failure) when (IsExpected(failure))
        {
            return failure.Message;
        }
    }

    protected override Task<HttpResponseMessage> AskAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        _isReadOnly && request.Method != HttpMethod.Get && !Logins.Contains(request.RequestUri!.OriginalString)
            ? throw new HttpRequestException("This console is read-only. Start it without --read-only.", null, HttpStatusCode.Forbidden)
            : base.AskAsync(request, cancellationToken);
}
