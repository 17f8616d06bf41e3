namespace StreamCoord.Gateway.Http.Tests;

/// <summary>Tests cross-site browser requests and requests from other programs.</summary>
public sealed class RequestSourceTests
{
    [Theory]
    [InlineData("POST", "/v1/znodes/a", "Sec-Fetch-Site: cross-site", 403)]
    [InlineData("POST", "/v1/znodes/a", "Sec-Fetch-Site: same-site", 403)]
    [InlineData("POST", "/v1/znodes/a", "Origin: https://example.com", 403)]
    [InlineData("POST", "/v1/znodes/a", "Origin: null", 403)]
    [InlineData("DELETE", "/v1/znodes/a", "Origin: http://127.0.0.1:1", 403)]
    [InlineData("GET", "/commands/stat_reset", "Sec-Fetch-Site: cross-site", 403)]
    [InlineData("POST", "/v1/znodes/a", "Sec-Fetch-Site: same-origin", 201)]
    [InlineData("POST", "/v1/znodes/a", "Sec-Fetch-Site: none", 201)]
    [InlineData("POST", "/v1/znodes/a", "Origin: own", 201)]
    [InlineData("POST", "/v1/znodes/a", "User-Agent: curl/8", 201)]
    [InlineData("GET", "/v3/clusters", "Sec-Fetch-Site: cross-site", 200)]
    public async Task AChange_IsRefused_WhenAnotherSitesPageSendsIt(string method, string path, string header, int status)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        string[] parts = header.Split(": ");
        request.Headers.TryAddWithoutValidation(
            parts[0],
            parts[1] == "own" ? host.Client.BaseAddress!.GetLeftPart(UriPartial.Authority) : parts[1]
        );
        request.Content = method == "POST" ? new StringContent("data") : null;

        using HttpResponseMessage response = await host.Client.SendAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal(status, (int)response.StatusCode);
    }

    [Theory]
    [InlineData("localhost;127.0.0.1", "localhost:8080", 200)]
    [InlineData("localhost;127.0.0.1", "127.0.0.1", 200)]
    [InlineData("localhost;127.0.0.1", "attacker.example:8080", 400)]
    [InlineData("*.example.com", "silo.example.com", 200)]
    [InlineData("*.example.com", "example.org", 400)]
    [InlineData("*", "anything", 200)]
    [InlineData(null, "anything", 200)]
    public async Task AHostName_IsOneOfTheAllowed(string? allowed, string name, int status)
    {
        await using GatewayHost host = await GatewayHost.StartAsync(null, allowed is null ? [] : [("AllowedHosts", allowed)]);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v3/clusters");
        request.Headers.Host = name;

        using HttpResponseMessage response = await host.Client.SendAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal(status, (int)response.StatusCode);
    }

    [Theory]
    [InlineData("https://shop.example.com", true)]
    [InlineData("http://localhost:5173", true)]
    [InlineData("http://shop.example.com", false)]
    [InlineData("https://shop.example.com.evil.example", false)]
    [InlineData("null", false)]
    public async Task APage_MayCall_IfItsOriginIsListed(string origin, bool isAllowed)
    {
        await using GatewayHost host = await GatewayHost.StartAsync(
            null,
            ("AllowedOrigins", "https://Shop.example.com:443/; http://localhost:5173")
        );
        host.Client.DefaultRequestHeaders.Add("Origin", origin);
        host.Client.DefaultRequestHeaders.Add("Sec-Fetch-Site", "cross-site");
        using var question = new HttpRequestMessage(HttpMethod.Options, "/v1/znodes/a")
        {
            Headers = { { "Access-Control-Request-Method", "PUT" } },
        };

        using HttpResponseMessage preflight = await host.Client.SendAsync(question, TestContext.Current.CancellationToken);
        using HttpResponseMessage change = await host.Client.PostAsync("/v1/znodes/a", null, TestContext.Current.CancellationToken);
        using HttpResponseMessage error = await host.Client.GetAsync("/v1/znodes/b", TestContext.Current.CancellationToken);

        Assert.Equal(isAllowed ? 201 : 403, (int)change.StatusCode);
        Assert.All([preflight, change, error], response =>
            Assert.Equal(isAllowed, response.Headers.Contains("Access-Control-Allow-Origin"))
        );
        Assert.False(preflight.Headers.Contains("Access-Control-Allow-Credentials"));
    }

    [Theory]
    [InlineData("*")]
    [InlineData("shop.example.com")]
    [InlineData("https://*.example.com")]
    [InlineData("https://shop.example.com/app")]
    public void WhatIsNoOrigin_IsRefused(string text) =>
        Assert.Contains(
            $"'{text}'",
            new HttpGatewayOptionsValidator().Validate(null, new() { AllowedOrigins = text }).FailureMessage,
            StringComparison.Ordinal
        );
}
