using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using StreamCoord.Conformance.Tests.Kafka;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Conformance.Tests.Mirrors;

/// <summary>
/// Grants a provider's tokens to the client copier, over HTTPS on loopback. The scope becomes the audience. Owns its server.
/// </summary>
internal sealed class TokenServer : IAsyncDisposable
{
    public const string Secret = "s3cret+of:the/client";

    private readonly WebApplication _server;
    private readonly OpenIdProvider _provider;
    private readonly X509Certificate2 _certificate;

    public TokenServer(OpenIdProvider provider, TemporaryDirectory files)
    {
        using var authority = new TestAuthority();
        authority.Issue("CN=provider", files.Combine("provider.pem"), files.Combine("provider.key")).Dispose();
        (_provider, Authority) = (provider, files.Combine("ca.pem"));
        File.WriteAllText(Authority, authority.Pem);
        _certificate = X509Certificate2.CreateFromPemFile(files.Combine("provider.pem"), files.Combine("provider.key"));
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(_certificate)));
        builder.Logging.ClearProviders();
        _server = builder.Build();
        _server.Run(RespondAsync);
    }

    /// <summary>The PEM file with the authority of its certificate.</summary>
    public string Authority { get; }

    /// <summary>Its root. The endpoint is /token, /moved redirects there, and /large has too much to say.</summary>
    public string Url => _server.Urls.First();

    public int LifetimeSeconds { get; set; } = 300;

    public bool IsDown { get; set; }

    public ConcurrentQueue<string> Granted { get; } = new();

    public Task StartAsync() => _server.StartAsync(TestContext.Current.CancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _certificate.Dispose();
    }

    private async Task RespondAsync(HttpContext context)
    {
        IFormCollection form = await context.Request.ReadFormAsync(context.RequestAborted);
        string expected = $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"copier:{Uri.EscapeDataString(Secret)}"))}";
        IResult result = context.Request.Path.Value switch
        {
            _ when IsDown => Results.StatusCode(StatusCodes.Status503ServiceUnavailable),
            "/moved" => Results.Redirect("/token", preserveMethod: true),
            "/large" => Results.Text(new string(' ', 100_000)),
            _ when context.Request.Headers.Authorization == expected && form["grant_type"] == "client_credentials" => Grant(
                $"{form["scope"]}"
            ),
            _ => Results.Json(new { error = "invalid_client" }, statusCode: StatusCodes.Status401Unauthorized),
        };
        await result.ExecuteAsync(context);
    }

    private IResult Grant(string scope)
    {
        // A token's expiry is rounded down to a second.
        string token = _provider.Issue("copier", scope, TimeSpan.FromSeconds(LifetimeSeconds + 1));
        Granted.Enqueue(token);
        return Results.Json(new { access_token = token, expires_in = LifetimeSeconds });
    }
}
