using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using Microsoft.Extensions.Configuration;
using StreamCoord.Conformance.Tests.Kafka;
using StreamCoord.Security;
using StreamCoord.Server;
using StreamCoord.Silo.Connections;
using StreamCoord.Silo.Options;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests.Connections;

/// <summary>Verifies tokens while their provider changes its keys or fails.</summary>
public sealed class OpenIdTokensTests : IAsyncLifetime
{
    private OpenIdProvider _provider = null!;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _provider = await OpenIdProvider.StartAsync();

    public ValueTask DisposeAsync() => _provider.DisposeAsync();

    [Fact]
    public async Task ANewKey_IsAcceptedAtOnce_AndTheWithdrawnOneNoLonger()
    {
        using OpenIdTokens tokens = Create();
        string old = _provider.Issue("alice");
        await tokens.VerifyAsync(old);
        for (int rotation = 0; rotation < 2; rotation++)
        {
            _provider.Rotate();
            Assert.Equal("alice", (await tokens.VerifyAsync(_provider.Issue("alice"))).Name);
        }
        Assert.Equal("The token is not signed by a key of its issuer.", (await RefusalAsync(tokens, old)).Message);
    }

    [Fact]
    public async Task AWithdrawnKey_IsRefusedAfterTheRefreshInterval()
    {
        using OpenIdTokens tokens = Create(("JwksRefreshMs", "1000"));
        string old = _provider.Issue("alice");
        await tokens.VerifyAsync(old);
        _provider.Rotate();

        await Poll.UntilAsync(async () => await Record.ExceptionAsync(() => tokens.VerifyAsync(old)) is SaslException);
    }

    [Fact]
    public async Task ForgedTokens_ShareOneFetch()
    {
        using OpenIdTokens tokens = Create();
        using var stranger = RSA.Create(2048);
        await tokens.VerifyAsync(_provider.Issue("alice"));
        string forged = _provider.Issue("alice", signer: stranger);

        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => RefusalAsync(tokens, forged)));

        Assert.InRange(_provider.KeyRequests, 2, 5);
    }

    [Fact]
    public async Task AProviderThatIsDown_IsNamed_AndItsKnownKeysStayValid()
    {
        using OpenIdTokens tokens = Create(("JwksRefreshMs", "1000"));
        string old = _provider.Issue("alice");
        _provider.IsDown = true;
        SaslException first = await RefusalAsync(tokens, old);
        _provider.IsDown = false;
        await tokens.VerifyAsync(old);
        _provider.IsDown = true;
        _provider.Rotate();
        SaslException later = await RefusalAsync(tokens, _provider.Issue("alice"));

        Assert.All([first, later], refusal => Assert.True(refusal.IsRetriable, refusal.Message));
        Assert.All([first, later], refusal =>
            Assert.Contains($"provider {_provider.Issuer} cannot", refusal.Message, StringComparison.Ordinal)
        );
        Assert.Equal("alice", (await tokens.VerifyAsync(old)).Name);
    }

    [Fact]
    public async Task TheKeysAddress_ReplacesDiscovery()
    {
        using OpenIdTokens tokens = Create(("JwksUrl", $"{_provider.Issuer}/keys"));
        using OpenIdTokens ofAnother = Create(("JwksUrl", $"{_provider.Issuer}/keys"), ("Issuer", "a name"));

        Assert.Equal("alice", (await tokens.VerifyAsync(_provider.Issue("alice"))).Name);
        Assert.Contains("OAuth:Issuer", (await RefusalAsync(ofAnother, _provider.Issue("alice"))).Message, StringComparison.Ordinal);
        Assert.Throws<StartRefusedException>(() => Create(("JwksUrl", "http://id.example/keys")));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task Http_AppliesTheClockSkew_AndReportsAProviderThatIsDown()
    {
        var options = new StreamCoordServerOptions
        {
            Settings =
            {
                ["Authorization:Enabled"] = "true",
                ["Authorization:SuperUsers"] = "User:alice",
                ["OAuth:Issuer"] = _provider.Issuer,
                ["OAuth:Audience"] = "kafka",
                ["OAuth:ClockSkewMs"] = "300000",
            },
        };
        await using StreamCoordServer server = await StreamCoordServer.StartAsync(options, Cancelled);
        using var http = new HttpClient { BaseAddress = server.HttpAddress };

        _provider.IsDown = true;
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await GetAsync(TimeSpan.FromMinutes(5)));
        _provider.IsDown = false;
        Assert.Equal(HttpStatusCode.OK, await GetAsync(TimeSpan.FromSeconds(-10)));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetAsync(TimeSpan.FromMinutes(-6)));

        async Task<HttpStatusCode> GetAsync(TimeSpan lifetime)
        {
            http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
                "Bearer",
                _provider.Issue("alice", lifetime: lifetime)
            );
            using HttpResponseMessage response = await http.GetAsync("/v3/clusters", Cancelled);
            return response.StatusCode;
        }
    }

    private static Task<SaslException> RefusalAsync(OpenIdTokens tokens, string token) =>
        Assert.ThrowsAsync<SaslException>(() => tokens.VerifyAsync(token));

    private OpenIdTokens Create(params (string Key, string Value)[] options)
    {
        Dictionary<string, string?> values = new()
        {
            ["StreamCoord:OAuth:Issuer"] = _provider.Issuer,
            ["StreamCoord:OAuth:Audience"] = "kafka",
        };
        Array.ForEach(options, option => values[$"StreamCoord:OAuth:{option.Key}"] = option.Value);
        return new OpenIdTokens(SiloOptionsSet.Read(new ConfigurationBuilder().AddInMemoryCollection(values).Build()).OAuth);
    }
}
