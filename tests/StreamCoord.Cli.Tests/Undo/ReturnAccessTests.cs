using System.Net;
using System.Text;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Undo;

/// <summary>A topic that only alice may read returns, in a cluster where a topic without ACLs is open.</summary>
public sealed class ReturnAccessTests(UndoSite fixture) : IClassFixture<UndoSite>, IAsyncLifetime
{
    private readonly TemporaryDirectory _files = new();
    private readonly string _name = $"n{Guid.NewGuid():n}";

    private Site Site => fixture.Site;

    public async ValueTask InitializeAsync()
    {
        await Site.RunAsync($"topics create {_name}");
        await Site.WriteAsync(_name, "secret");
        await ChangeAclAsync("add", "alice", _name);
        await Site.RunAsync($"cluster backup {_files.Combine("backup.tar")}");
        await Site.RunAsync($"topics delete {_name}");
    }

    public ValueTask DisposeAsync()
    {
        _files.Dispose();
        return default;
    }

    [Theory]
    [InlineData(false, "-restored")]
    [InlineData(true, "-restored")]
    [InlineData(false, "")]
    [InlineData(true, "")]
    public async Task UnderANameWithoutAcls_ItStaysPrivate(bool isRestored, string suffix)
    {
        await (suffix == "" ? ChangeAclAsync("remove", "alice", _name) : Task.CompletedTask);

        await Site.RunAsync($"{await FindCommandAsync(isRestored)} --as {_name}{suffix}");

        Assert.Equal(HttpStatusCode.Forbidden, await ReadAsync("bob", _name + suffix));
        Assert.Equal(HttpStatusCode.OK, await ReadAsync("alice", _name + suffix));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TheNextOwnerOfItsName_GetsNothing(bool isRestored)
    {
        await ChangeAclAsync("remove", "alice", _name);
        await ChangeAclAsync("add", "bob", _name);
        string route = $"/v1/undo/{await Site.FindUndoAsync(_name)}";

        Assert.Contains("User:bob", await Site.RefusalOfAsync(await FindCommandAsync(isRestored)), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Post, $"{route}?as={_name}-mine"));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Delete, route));

        await Site.RunAsync($"{await FindCommandAsync(isRestored)} --as {_name}-old");
        Assert.Equal(HttpStatusCode.Forbidden, await ReadAsync("bob", $"{_name}-old"));
        Assert.Equal(HttpStatusCode.Forbidden, await ReadAsync("alice", $"{_name}-old"));
    }

    [Fact]
    public async Task ItsOwner_UndoesTheDeletion_WhileTheNameIsInUse()
    {
        await Site.RunAsync($"topics create {_name}");

        Assert.Equal(HttpStatusCode.OK, await SendAsync("alice", HttpMethod.Post, $"/v1/undo/{await Site.FindUndoAsync(_name)}"));

        Assert.Equal(HttpStatusCode.Forbidden, await ReadAsync("bob", $"{_name}-restored"));
        Assert.Equal(HttpStatusCode.OK, await ReadAsync("alice", $"{_name}-restored"));
    }

    private Task<string> ChangeAclAsync(string verb, string user, string topic) =>
        Site.RunAsync($"acls {verb} --principal User:{user} --operation All --topic {topic}");

    private async Task<string> FindCommandAsync(bool isRestored) =>
        isRestored ? $"backups restore {_files.Combine("backup.tar")} --topic {_name}" : $"undo {await Site.FindUndoAsync(_name)}";

    private Task<HttpStatusCode> ReadAsync(string user, string topic) =>
        SendAsync(user, HttpMethod.Get, $"/v1/topics/{topic}/partitions/0/records?offset=0");

    private async Task<HttpStatusCode> SendAsync(string user, HttpMethod method, string path)
    {
        using var http = new HttpClient { BaseAddress = Site.Server.HttpAddress };
        using var request = new HttpRequestMessage(method, path);
        request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{UndoSite.Password}")));
        using HttpResponseMessage response = await http.SendAsync(request, TestContext.Current.CancellationToken);
        return response.StatusCode;
    }
}
