using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.WebConsole.Hosting;

/// <summary>Signing in and out, which need an HTTP response for the cookie.</summary>
internal sealed class SignInRoutes(ConsoleOptions options)
{
    public const string ReturnPath = "/actions/signed-in";

    // Holds an attempt while the browser is at the provider, so that any silo can finish it, but only for this browser.
    private const string AttemptCookie = "streamcoord_sign_in";
    private const int SecretLength = 64;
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
        var credentials = new Credentials($"{form["user"]}", $"{form["password"]}");
        // The Origin has the browser's scheme even if a proxy has ended TLS.
        bool isHttps = context.Request.Headers.Origin.ToString().StartsWith("https:", StringComparison.Ordinal);
        await LogInAsync(context, AccessApi.LogIn(), ApiClient.Json(credentials), isHttps, form["back"]);
    }

    public async Task NegotiateAsync(HttpContext context)
    {
        string? back = context.Request.Query["back"];
        if (context.Request.Headers.Authorization.Count > 0)
        {
            await LogInAsync(
                context,
                AccessApi.LogInWithKerberos(),
                null,
                context.Request.IsHttps || context.Request.Query["scheme"] == "https",
                back
            );
            return;
        }
        // A browser that has a ticket repeats the request with it. Any other shows this body.
        (context.Response.StatusCode, context.Response.ContentType) = (StatusCodes.Status401Unauthorized, "text/html");
        context.Response.Headers.WWWAuthenticate = "Negotiate";
        await context.Response.WriteAsync(
            $"<meta http-equiv=\"refresh\" content=\"0; url={WebUtility.HtmlEncode(FailurePage("kerberos", back))}\">"
        );
    }

    public async Task GoToProviderAsync(HttpContext context)
    {
        (string state, string verifier) = (
            RandomNumberGenerator.GetHexString(SecretLength),
            RandomNumberGenerator.GetHexString(SecretLength)
        );
        (string scheme, string? back) = (
            context.Request.Query["scheme"] == "https" ? "https" : context.Request.Scheme,
            context.Request.Query["back"]
        );
        using var api = new BrowserClient(options, context.User);
        try
        {
            ProviderPage page = await api.SendAsync(AccessApi.Provider(), context.RequestAborted);
            string challenge = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes(verifier)));
            context.Response.Cookies.Append(AttemptCookie, $"{state} {verifier} {scheme} {back}", AttemptOptions(scheme));
            context.Response.Redirect(
                ApiClient.Query(
                    page.Address,
                    ("redirect_uri", ReturnAddress(context, scheme)),
                    ("state", state),
                    ("code_challenge", challenge),
                    ("code_challenge_method", "S256")
                )
            );
        }
        catch (HttpRequestException)
        {
            Fail(context, "provider", back);
        }
    }

    public async Task ReturnFromProviderAsync(HttpContext context)
    {
        if (
            context.Request.Cookies[AttemptCookie]?.Split(' ', 4) is not [var state, var verifier, var scheme, var back]
            || context.Request.Query["state"] != state
            || context.Request.Query["code"] is not [{ } code]
        )
        {
            Fail(context, "provider", null);
            return;
        }
        context.Response.Cookies.Delete(AttemptCookie, AttemptOptions(scheme));
        var body = ApiClient.Json(new ProviderCode(code, verifier, ReturnAddress(context, scheme)));
        await LogInAsync(context, AccessApi.LogInWithProvider(), body, scheme == "https", back);
    }

    // Lax, because the browser comes back from another site.
    private static CookieOptions AttemptOptions(string scheme) =>
        new()
        {
            Path = ConsoleHosting.Root + ReturnPath,
            HttpOnly = true,
            Secure = scheme == "https",
            SameSite = Microsoft.AspNetCore.Http.SameSiteMode.Lax,
        };

    private static string ReturnAddress(HttpContext context, string scheme) =>
        $"{scheme}://{context.Request.Host}{ConsoleHosting.Root}{ReturnPath}";

    private static string FailurePage(string reason, string? back) =>
        ApiClient.Query($"{ConsoleHosting.Root}/signin", ("failed", reason), ("back", back));

    private static void Fail(HttpContext context, string reason, string? back) => context.Response.Redirect(FailurePage(reason, back));

    private async Task LogInAsync(HttpContext context, ApiRoute route, HttpContent? body, bool isHttps, string? back)
    {
        back = back?.All(c => c is > ' ' and <= '~') == true ? back : "";
        using var api = new BrowserClient(options, context.User);
        using HttpRequestMessage request = route.ToRequest(body);
        if (route == AccessApi.LogInWithKerberos())
        {
            request.Headers.TryAddWithoutValidation(HeaderNames.Authorization, $"{context.Request.Headers.Authorization}");
        }
        try
        {
            using HttpResponseMessage response = await api.OpenAsync(request, context.RequestAborted);
            SetCookieHeaderValue cookie = SetCookieHeaderValue
                .ParseList([.. response.Headers.GetValues(HeaderNames.SetCookie)])
                .First(one => one.Name == ApiClient.LoginCookie);
            (cookie.Name, cookie.Path, cookie.Secure) = (BrowserClient.CookieOf(options), ConsoleHosting.Root, isHttps);
            context.Response.Headers.Append(HeaderNames.SetCookie, cookie.ToString());
            context.Response.Redirect($"{ConsoleHosting.Root}/{back}");
        }
        catch (HttpRequestException failure)
        {
            string reason =
                route == AccessApi.LogInWithProvider() ? "provider"
                : route == AccessApi.LogInWithKerberos() ? "kerberos"
                : failure.StatusCode == HttpStatusCode.Unauthorized ? "password"
                : "cluster";
            Fail(context, reason, back);
        }
    }
}
