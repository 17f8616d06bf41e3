using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace StreamCoord.Conformance.Tests.Kafka;

/// <summary>A small OpenID provider: its configuration, its keys, and tokens that it has signed. Owns its server and its keys.</summary>
internal sealed class OpenIdProvider : IAsyncDisposable
{
    private readonly WebApplication _server;
    private readonly List<RSA> _keys = [RSA.Create(2048)];
    private int _keyRequests;

    private OpenIdProvider(WebApplication server) => _server = server;

    /// <summary>The issuer URL.</summary>
    public string Issuer { get; private set; } = "";

    /// <summary>Whether requests fail with 502.</summary>
    public bool IsDown { get; set; }

    /// <summary>How often the keys have been requested.</summary>
    public int KeyRequests => Volatile.Read(ref _keyRequests);

    /// <summary>The token that console:secret and public get for a browser, and a state to return instead of the browser's.</summary>
    public (string? Token, string? State) SignIn { get; set; }

    private string KeyId => $"key-{_keys.Count}";

    public static async Task<OpenIdProvider> StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        var provider = new OpenIdProvider(builder.Build());
        provider._server.Map("/authorize", (IApplicationBuilder app) => app.Run(provider.AuthorizeAsync));
        provider._server.Map("/token", (IApplicationBuilder app) => app.Run(provider.RedeemAsync));
        provider._server.Run(provider.AnswerAsync);
        await provider._server.StartAsync(TestContext.Current.CancellationToken);
        provider.Issuer = provider._server.Urls.First();
        return provider;
    }

    /// <summary>Signs with a new key from now on, and withdraws the old one.</summary>
    public void Rotate() => _keys.Add(RSA.Create(2048));

    /// <summary>A token for a user.</summary>
    /// <param name="user">The user's name.</param>
    /// <param name="audience">The token's audience.</param>
    /// <param name="lifetime">How long it is valid; a negative time for one that has expired.</param>
    /// <param name="signer">The signing key, or null for the provider's key.</param>
    /// <param name="roles">Its claim realm_access.roles.</param>
    public string Issue(string user, string audience = "kafka", TimeSpan? lifetime = null, RSA? signer = null, string[]? roles = null)
    {
        long expires = TimeProvider.System.GetUtcNow().Add(lifetime ?? TimeSpan.FromMinutes(5)).ToUnixTimeSeconds();
        string header = Encode(
            new Dictionary<string, object>
            {
                ["alg"] = "RS256",
                ["typ"] = "JWT",
                ["kid"] = KeyId,
            }
        );
        string claims = Encode(
            new Dictionary<string, object>
            {
                ["iss"] = Issuer,
                ["aud"] = audience,
                ["sub"] = user,
                ["realm_access"] = new { roles },
                ["iat"] = expires - 3_600,
                ["exp"] = expires,
            }
        );
        byte[] signature = (signer ?? _keys[^1]).SignData(
            Encoding.ASCII.GetBytes($"{header}.{claims}"),
            HashAlgorithmName.SHA256,
            RSASignaturePadding.Pkcs1
        );
        return $"{header}.{claims}.{Base64Url.EncodeToString(signature)}";
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _keys.ForEach(key => key.Dispose());
    }

    private static string Encode(Dictionary<string, object> part) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(part));

    // The code names what it was issued for, so nothing has to be remembered.
    private Task AuthorizeAsync(HttpContext context)
    {
        IQueryCollection query = context.Request.Query;
        string code = $"{query["client_id"]} {query["code_challenge_method"]} {query["code_challenge"]} {query["redirect_uri"]}";
        context.Response.Redirect(
            query["redirect_uri"] + QueryString.Create("code", code).Add("state", SignIn.State ?? $"{query["state"]}").Value
        );
        return Task.CompletedTask;
    }

    private async Task RedeemAsync(HttpContext context)
    {
        IFormCollection form = await context.Request.ReadFormAsync(context.RequestAborted);
        string challenge = Base64Url.EncodeToString(SHA256.HashData(Encoding.ASCII.GetBytes($"{form["code_verifier"]}")));
        // Like Okta, it refuses a client that names itself twice.
        string? client = ($"{context.Request.Headers.Authorization}", $"{form["client_id"]}") switch
        {
            (var header, "") when header == $"Basic {Convert.ToBase64String("console:secret"u8)}" => "console",
            ("", "public") => "public",
            _ => null,
        };
        bool isValid = client is not null && form["code"] == $"{client} S256 {challenge} {form["redirect_uri"]}";
        object answer = isValid
            ? new { access_token = SignIn.Token, expires_in = 300 }
            : new { error = "invalid_grant", error_description = "The code or the client is wrong.\r\nTrace: 1" };
        await context.Response.WriteAsync(JsonSerializer.Serialize(answer), context.RequestAborted);
    }

    private Task AnswerAsync(HttpContext context)
    {
        if (IsDown)
        {
            context.Response.StatusCode = StatusCodes.Status502BadGateway;
            return Task.CompletedTask;
        }
        Interlocked.Add(ref _keyRequests, context.Request.Path == "/keys" ? 1 : 0);
        RSAParameters key = _keys[^1].ExportParameters(includePrivateParameters: false);
        object answer =
            context.Request.Path == "/.well-known/openid-configuration"
                ? new
                {
                    issuer = Issuer,
                    jwks_uri = $"{Issuer}/keys",
                    authorization_endpoint = $"{Issuer}/authorize",
                    token_endpoint = $"{Issuer}/token",
                }
                : new
                {
                    keys = new[]
                    {
                        new
                        {
                            kty = "RSA",
                            use = "sig",
                            kid = KeyId,
                            n = Base64Url.EncodeToString(key.Modulus),
                            e = Base64Url.EncodeToString(key.Exponent),
                        },
                    },
                };
        return context.Response.WriteAsync(JsonSerializer.Serialize(answer), Encoding.UTF8, context.RequestAborted);
    }
}
