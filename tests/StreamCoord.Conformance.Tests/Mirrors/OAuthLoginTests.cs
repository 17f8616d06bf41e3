using StreamCoord.Conformance.Tests.Kafka;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;

namespace StreamCoord.Conformance.Tests.Mirrors;

/// <summary>Mirrors with the tokens of a small provider.</summary>
public sealed class OAuthLoginTests : LoginTest, IAsyncLifetime
{
    private OpenIdProvider _provider = null!;
    private TokenServer _tokens = null!;

    public async ValueTask InitializeAsync()
    {
        _provider = await OpenIdProvider.StartAsync();
        _tokens = new TokenServer(_provider, Files);
        await _tokens.StartAsync();
        await StartSourceAsync(
            $"--StreamCoord:OAuth:Issuer={_provider.Issuer}",
            "--StreamCoord:OAuth:Audience=kafka",
            "--StreamCoord:OAuth:ClockSkewMs=0"
        );
        Target = await InProcessSilo.StartAsync(TargetDirectory);
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await _tokens.DisposeAsync();
        await _provider.DisposeAsync();
    }

    [Fact]
    public async Task AMirror_OutlivesItsTokens_AndReportsAProviderThatIsDown()
    {
        _tokens.LifetimeSeconds = 6;
        string flags = $"{Flags($"{_tokens.Url}/token")} --sasl-oauthbearer-extensions pool=one";
        await AtTargetAsync($"mirror create m --kafka {Source.Kafka} {flags}", TokenServer.Secret);
        await CopyAsync("first");

        // The supervisor and the task have a token each, so by then both have refreshed it twice.
        int granted = _tokens.Granted.Count;
        await Poll.UntilAsync(() => _tokens.Granted.Count >= granted + 4);
        await CopyAsync("second");

        _tokens.IsDown = true;
        await AwaitProblemAsync("granted no token for the source. It responded with status 503");
        _tokens.IsDown = false;
        await CopyAsync("third");
        await AssertHiddenAsync([TokenServer.Secret, .. _tokens.Granted]);
    }

    [Fact]
    public async Task AFailedLogin_NamesItsCause()
    {
        string url = $"{_tokens.Url}/token";
        (string Message, string Flags)[] cases =
        [
            ("source refused the token", Flags(url, scope: "other")),
            ("Redirects are not followed", Flags($"{_tokens.Url}/moved")),
            ("exceeds 64 KiB", Flags($"{_tokens.Url}/large")),
            ("TLS handshake failed", $"--sasl-oauthbearer-token-endpoint-url {url} --sasl-oauthbearer-client-id copier"),
            ("begins with https://", Flags($"{_provider.Issuer}/token")),
            ("begins with https://", Flags($"file://{_tokens.Authority}")),
            ("needs a client id", $"--sasl-oauthbearer-token-endpoint-url {url}"),
            ("extensions are invalid", $"{Flags(url)} --sasl-oauthbearer-extensions auth=x"),
            ("takes no user", $"{Flags(url)} --source-user copier"),
            ("a token endpoint needs OAUTHBEARER", $"{Flags(url)} --sasl-mechanism PLAIN"),
        ];
        foreach ((string message, string flags) in cases)
        {
            await AssertRefusedAsync(message, flags, TokenServer.Secret);
        }
        await AssertRefusedAsync("invalid_client. Check the client id and the secret", Flags(url), "wrong");
        Assert.Contains("audience does not match", Source.Output, StringComparison.Ordinal);
        Assert.Single(_tokens.Granted);
    }

    private string Flags(string url, string scope = "kafka") =>
        $"--sasl-oauthbearer-token-endpoint-url {url} --sasl-oauthbearer-client-id copier --sasl-oauthbearer-scope {scope} "
        + $"--sasl-oauthbearer-cacert {_tokens.Authority}";
}
