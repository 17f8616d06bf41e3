using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.Playwright;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Conformance.Tests.Kafka;
using StreamCoord.Server;
using StreamCoord.Testing;
using StreamCoord.TestSupport;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

public sealed class SafetyTests(SampleCluster sample)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private static StreamCoordServerBuilder Secured =>
        new StreamCoordServerBuilder()
            .WithSetting("Authorization:Enabled", "true")
            .WithSetting("Authorization:AllowIfNoAcl", "false")
            .WithSetting("Authorization:SuperUsers", "User:admin")
            .WithSetting("Kafka:SaslUsers", "admin:secret");

    [Fact]
    public async Task AUser_SeesOnlyWhatItsAclsAllow()
    {
        await using StreamCoordServer server = await Secured.WithRecords("hers", ("k", "visible")).WithTopic("hidden").StartAsync(Stop);
        await using Tab tab = await sample.OpenAsync("access?tab=users", server.HttpAddress);
        await tab.ShowsAsync("Sign in to see this.");
        await tab.ClickAsync("Sign in");
        await SignInAsync("admin", "wrong");
        await tab.ShowsAsync("The user or the password is wrong.");
        await SignInAsync("admin", "secret");
        await ChangeAsync("Set a password", ("user", "alice"), ("Password", "hers"));
        await tab.ClickAsync("ACLs");
        await ChangeAsync("Create ACL", ("Principal", "User:alice"), ("Host", "127.0.0.1"), ("Resource name", "hers"));
        await tab.ClickAsync("Quotas");
        await ChangeAsync("Set a quota", ("User", "alice"), ("Limit", "2048"));
        await tab.ShowsAsync("producer_byte_rate 2,048");
        await tab.ClickAsync("Check");
        await tab.TypeAsync(("User", "alice"), ("Resource name", "hers"), ("Client address", "127.0.0.1"));
        await tab.ClickAsync("Check access");
        await Expect(tab.Page.Locator(".answer")).ToContainTextAsync("alice may ");
        Assert.True(Assert.Single(await tab.Page.Context.CookiesAsync()) is { HttpOnly: true, SameSite: SameSiteAttribute.Strict });

        await tab.ClickAsync("Sign out admin", "Sign in");
        await SignInAsync("alice", "hers");
        await tab.ShowsAsync("Sign out alice");
        await tab.ClickAsync("Topics");
        await Expect(tab.Rows("Topics")).ToHaveCountAsync(1);
        await tab.ClickAsync("hers");
        await tab.ShowsAsync("visible");
        await Expect(tab.Control("Delete topic")).ToHaveCountAsync(0);

        using var admin = new ApiClient(
            server.HttpAddress,
            new SocketsHttpHandler { Credentials = new NetworkCredential("admin", "secret") }
        );
        await admin.SendAsync(HttpMethod.Put, "/v1/users/alice", ApiClient.Json(new JsonObject { ["password"] = "new" }), Stop);
        await tab.ShowsAsync("Sign in to see this.");

        async Task SignInAsync(string user, string password)
        {
            await tab.TypeAsync(("Password", password), ("User", user));
            await tab.PressAsync("Enter");
        }

        async Task ChangeAsync(string action, params (string, string)[] fields)
        {
            await tab.OpenDialogAsync(action);
            await tab.TypeAsync(fields);
            await tab.ClickAsync(action);
        }
    }

    [Fact]
    public async Task AUserOfTheProvider_SignsIn_OnlyWithItsOwnAttemptAndTheRightAudience()
    {
        const string Link = "Sign in with your identity provider";
        await using OpenIdProvider provider = await OpenIdProvider.StartAsync();
        await using StreamCoordServer server = await Secured
            .WithSetting("OAuth:RolesClaim", "realm_access.roles")
            .WithSetting("OAuth:Issuer", provider.Issuer)
            .WithSetting("OAuth:Audience", "kafka")
            .WithSetting("OAuth:ClientId", "console")
            .WithSetting("OAuth:ClientSecret", "secret")
            .WithTopic("protected")
            .StartAsync(Stop);
        await using Tab tab = await sample.OpenAsync("signin?back=topics", server.HttpAddress);
        tab.Provider = new Uri(provider.Issuer);

        provider.SignIn = (provider.Issue("olivia"), State: "of another browser");
        await tab.ClickAsync(Link);
        await tab.ShowsAsync("Signing in at the provider failed.");
        await tab.GoAsync("signin?back=topics");
        provider.SignIn = (provider.Issue("olivia", audience: "another app"), null);
        await tab.ClickAsync(Link);
        await tab.ShowsAsync("Signing in at the provider failed.");
        provider.SignIn = (provider.Issue("olivia", roles: ["reader", "a.b"]), null);
        await tab.ClickAsync(Link);

        await tab.ShowsAsync("Sign out olivia");
        await Expect(tab.Rows("Topics")).ToContainTextAsync(["protected"]);
        Assert.True(Assert.Single(await tab.Page.Context.CookiesAsync()) is { HttpOnly: true, SameSite: SameSiteAttribute.Strict });
    }

    [Fact]
    public async Task ACookie_IsAcceptedOnlyBySilosOfItsDatabase_AndNotIfAlteredOrExpired()
    {
        using var directory = new TemporaryDirectory();
        var cookies = new CookieContainer();
        await using (StreamCoordServer first = await Secured.WithSetting("DataDirectory", directory.Path).StartAsync(Stop))
        {
            await using StreamCoordServer other = await Secured.WithSetting("Cluster:ClusterId", first.ClusterId).StartAsync(Stop);
            using var login = new ApiClient(first.HttpAddress, new SocketsHttpHandler { CookieContainer = cookies });
            await login.SendAsync(
                HttpMethod.Post,
                "/v1/login",
                ApiClient.Json(new JsonObject { ["user"] = "admin", ["password"] = "secret" }),
                Stop
            );
            Assert.False((await login.GetAsync<Identity>($"{other.HttpAddress}v1/me", Stop)).IsSignedIn);
        }
        var clock = new TestClock();
        await using StreamCoordServer second = await Secured.WithSetting("DataDirectory", directory.Path).WithClock(clock).StartAsync(Stop);
        using var api = new ApiClient(second.HttpAddress, new SocketsHttpHandler { CookieContainer = cookies });
        Assert.Equal("admin", (await api.GetAsync<Identity>("/v1/me", Stop)).User);

        clock.Advance(TimeSpan.FromHours(13));
        Assert.False((await api.GetAsync<Identity>("/v1/me", Stop)).IsSignedIn);

        string[] ticket = cookies.GetAllCookies()[0].Value.Split('.');
        cookies.GetAllCookies()[0].Value = $"{ticket[0]}.{ticket[1]}0.{ticket[2]}";
        Assert.False((await api.GetAsync<Identity>("/v1/me", Stop)).IsSignedIn);
    }

    [Fact]
    public async Task ReadOnlyMode_IsEnforcedByTheApi_EvenWithTheConsoleOff()
    {
        await using StreamCoordServer server = await new StreamCoordServerBuilder()
            .WithSetting("Console:ReadOnly", "true")
            .WithSetting("Console:Enabled", "false")
            .StartAsync(Stop);
        using var http = new HttpClient { BaseAddress = server.HttpAddress };

        Assert.Equal(HttpStatusCode.Forbidden, (await http.PostAsync("/v1/znodes/new", null, Stop)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync("/v1/znodes/new", Stop)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync("/console/", Stop)).StatusCode);
    }

    [Fact]
    public async Task WithTheConsoleOff_ABrowserLearnsWhereToGetOne_EvenWithoutALogin()
    {
        await using StreamCoordServer server = await new StreamCoordServerBuilder()
            .WithSetting("Authorization:Enabled", "true")
            .WithSetting("Console:Enabled", "false")
            .StartAsync(Stop);
        using var browser = new HttpClient { BaseAddress = server.HttpAddress };
        browser.DefaultRequestHeaders.Add("Accept", "text/html,application/xhtml+xml");

        foreach (string path in (string[])["/", "/console", "/console/topics"])
        {
            using HttpResponseMessage response = await browser.GetAsync(path, Stop);
            Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
            Assert.Contains("Run 'streamcoord console'", await response.Content.ReadAsStringAsync(Stop));
        }
        Assert.Equal(HttpStatusCode.Unauthorized, (await browser.PostAsync("/v1/topics/new/records", null, Stop)).StatusCode);
    }

    [Theory]
    [InlineData("/", "Accept", "text/html, image/gif, image/jpeg, */*; q=.2", 200, "{}")]
    [InlineData("/console/_blazor", "Origin", "http://other.example", 403, "only from its own pages")]
    [InlineData("/console/actions/download?source=/v1/records:export", "Host", "other.example", 400, "is not allowed")]
    [InlineData("/console/actions/download?source=/commands/stat_reset", "Accept", "*/*", 404, "")]
    [InlineData("/v1/live?part=/commands/stat_reset", "Accept", "*/*", 400, "can be followed live")]
    [InlineData("/openapi/v1.json", "Accept", "*/*", 200, "\"is_signed_in\"")]
    public async Task OtherClients_GetTheirOwnAnswer(string path, string header, string value, int status, string text)
    {
        using var http = new HttpClient { BaseAddress = sample.Server.HttpAddress };
        http.DefaultRequestHeaders.TryAddWithoutValidation(header, value);

        using HttpResponseMessage response = await http.GetAsync(path, Stop);

        Assert.Equal(status, (int)response.StatusCode);
        Assert.Contains(text, await response.Content.ReadAsStringAsync(Stop), StringComparison.Ordinal);
    }

    [Fact]
    public async Task TheTool_ServesTheConsoleOnItsOwn_AndShowsALostCluster()
    {
        await using StreamCoordServer server = await new StreamCoordServerBuilder().WithTopic("remote").StartAsync(Stop);
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "streamcoord.dll"),
            "console",
            "--port=0",
            "--read-only",
            $"--url={server.HttpAddress}",
        ];
        using Process tool = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;
        try
        {
            var address = new Uri((await tool.StandardOutput.ReadLineAsync(Stop))!.Split(' ')[^1]);
            await using Tab tab = await sample.OpenAsync("topics", address);
            await tab.ShowsAsync("remote");
            await Expect(tab.Control("Create topic")).ToHaveCountAsync(0);
            Assert.Equal(403, (await tab.Page.APIRequest.PostAsync("/console/actions/download?source=/v1/backups")).Status);

            await server.DisposeAsync();
            await tab.ShowsAsync("No connection to the cluster");
        }
        finally
        {
            tool.Kill();
        }
    }
}
