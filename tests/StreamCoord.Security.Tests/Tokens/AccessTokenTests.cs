using System.Text;
using Microsoft.Extensions.Time.Testing;

namespace StreamCoord.Security.Tests.Tokens;

/// <summary>Tests how a client reads, keeps and presents its tokens.</summary>
public sealed class AccessTokenTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly AccessTokenCache _cache;
    private int _requests;
    private bool _isDown;

    public AccessTokenTests() => _cache = new(RequestAsync, _time);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("""{"access_token":"a.b","expires_in":300}""", 300)]
    [InlineData("""{"access_token":"a.b","expires_in":"300"}""", 300)]
    [InlineData("""{"access_token":"a.b","expires_in":-1}""", 60)]
    [InlineData("""{"access_token":"a.b"}""", 60)]
    public void AResponse_GivesTheTokenAndItsLifetime(string body, int seconds) =>
        Assert.Equal(new AccessToken("a.b", TimeSpan.FromSeconds(seconds)), AccessToken.Read(200, Encoding.UTF8.GetBytes(body)));

    [Theory]
    [InlineData(401, """{"error":"invalid_client","error_description":"private"}""", "invalid_client. Check the client id")]
    [InlineData(400, """{"error":"private"}""", "status 400")]
    [InlineData(302, """{"access_token":"private"}""", "Redirects are not followed")]
    [InlineData(200, """{"access_token":"private\u0001a=b"}""", "without a token")]
    [InlineData(200, """{"access_token":"private\ud800"}""", "without a token")]
    [InlineData(200, """["private"]""", "without a token")]
    [InlineData(503, "<html>private", "Check the provider")]
    public void AResponseWithoutAToken_IsExplained_ButNotQuoted(int status, string body, string expected)
    {
        string message = Assert.Throws<SaslException>(() => AccessToken.Read(status, Encoding.UTF8.GetBytes(body))).Message;

        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("private", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AToken_IsRefreshedAfterFourFifthsOfItsLifetime() =>
        Assert.Equal(["1", "1", "2"], [await GetAfterAsync(0), await GetAfterAsync(79), await GetAfterAsync(1)]);

    [Fact]
    public async Task WhileTheProviderIsDown_TheLastTokenServesUntilItExpires_AndRequestsPause()
    {
        await GetAfterAsync(0);
        _isDown = true;

        Assert.Equal(("1", "1", 2), (await GetAfterAsync(97), await GetAfterAsync(2), _requests));
        await Assert.ThrowsAsync<SaslException>(() => GetAfterAsync(1));
        await Assert.ThrowsAsync<SaslException>(() => GetAfterAsync(2));
        _isDown = false;
        await Assert.ThrowsAsync<SaslException>(() => GetAfterAsync(4));
        Assert.Equal("4", await GetAfterAsync(1));
    }

    [Fact]
    public async Task ARefusedToken_IsReplacedEarly_ButNotForEachLogin()
    {
        _cache.NoteRefusal(await GetAfterAsync(0));
        Assert.Equal(["1", "2"], [await GetAfterAsync(29), await GetAfterAsync(1)]);

        _cache.NoteRefusal("1");
        Assert.Equal("2", await GetAfterAsync(30));
    }

    [Fact]
    public async Task ConcurrentLogins_ShareARequest()
    {
        var granted = new TaskCompletionSource<AccessToken>();
        var cache = new AccessTokenCache(() => ++_requests == 1 ? granted.Task : throw new InvalidOperationException(), _time);
        Task<string>[] logins = [cache.GetAsync(Stop), cache.GetAsync(Stop)];

        granted.SetResult(new("1", TimeSpan.FromMinutes(1)));

        Assert.Equal(["1", "1"], await Task.WhenAll(logins));
    }

    [Fact]
    public void TheClientsMessage_HasTheTokenAndTheExtensions() =>
        Assert.Equal(
            "n,,|auth=Bearer a.b|logicalCluster=lkc-1|pool=x=y||",
            Encoding.UTF8.GetString(new BearerClient("logicalCluster=lkc-1, pool=x=y").First("a.b")).Replace('\u0001', '|')
        );

    [Theory]
    [InlineData("auth=x")]
    [InlineData("pool")]
    [InlineData("a1=x")]
    [InlineData("pool=x\u0001y")]
    public void InvalidExtensions_AreRefused(string extensions) => Assert.Throws<FormatException>(() => new BearerClient(extensions));

    private Task<string> GetAfterAsync(int seconds)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        return _cache.GetAsync(Stop);
    }

    private Task<AccessToken> RequestAsync()
    {
        _requests++;
        return _isDown ? throw new SaslException("Down.") : Task.FromResult(new AccessToken($"{_requests}", TimeSpan.FromSeconds(100)));
    }
}
