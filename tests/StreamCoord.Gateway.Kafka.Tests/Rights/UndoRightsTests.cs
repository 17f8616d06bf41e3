using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Tests.Rights;

/// <summary>The permissions of an undo depend on the change, so the matrix has only the routes.</summary>
[RunsIn(TestTier.Gate)]
public sealed class UndoRightsTests(SecureSiloFixture fixture)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ATopic_NeedsReadOnItsOldName_AndCreateOnBoth()
    {
        (string old, string renamed) = (fixture.NewName(), fixture.NewName());
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        await admin.CreateTopicAsync(old);
        await SendAsync("admin", HttpMethod.Delete, $"/v3/clusters/{fixture.ClusterId}/topics/{old}");
        string route = await FindRouteAsync(old);
        await admin.AllowAsync("User:bob", renamed, KafkaOperations.Topic(AclOperation.Create));

        Assert.Equal(HttpStatusCode.NotFound, await SendAsync("bob", HttpMethod.Post, $"{route}?as={renamed}"));
        Assert.Equal(HttpStatusCode.NotFound, await SendAsync(null, HttpMethod.Post, route));
        Assert.Equal(HttpStatusCode.NotFound, await SendAsync(null, HttpMethod.Delete, route));
        await admin.AllowAsync("User:bob", old, KafkaOperations.Topic(AclOperation.Describe));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Post, $"{route}?as={renamed}"));
        await admin.AllowAsync("User:bob", old, KafkaOperations.Topic(AclOperation.Read));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Post, $"{route}?as={renamed}"));
        await admin.AllowAsync("User:bob", old, KafkaOperations.Topic(AclOperation.Create));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Post, $"{route}?as={fixture.NewName()}"));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Delete, route));
        Assert.Equal(HttpStatusCode.OK, await SendAsync("bob", HttpMethod.Post, $"{route}?as={renamed}"));
    }

    [Fact]
    public async Task Offsets_NeedReadOnTheirGroup()
    {
        string name = fixture.NewName();
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        await admin.CreateTopicAsync(name);
        await SendAsync(
            "admin",
            HttpMethod.Post,
            $"/v1/groups/{name}/offsets",
            $$"""{"offsets":[{"topic":"{{name}}","partition":0,"offset":0}]}"""
        );
        await SendAsync("admin", HttpMethod.Delete, $"/v1/groups/{name}");
        string route = await FindRouteAsync(name);
        await admin.AllowAsync("User:bob", name, KafkaOperations.Topic(AclOperation.Read));

        Assert.Equal(HttpStatusCode.NotFound, await SendAsync("bob", HttpMethod.Post, route));
        await admin.AllowAsync("User:bob", name, new Right(AclOperation.Describe, AclResourceType.Group));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Post, route));
        await admin.AllowAsync("User:bob", name, new Right(AclOperation.Read, AclResourceType.Group));
        Assert.Equal(HttpStatusCode.OK, await SendAsync("bob", HttpMethod.Post, route));
    }

    private async Task<string> FindRouteAsync(string name)
    {
        using HttpClient http = fixture.CreateHttp("admin");
        JsonArray changes = JsonNode.Parse(await http.GetStringAsync("/v1/undo", Stop))!["items"]!.AsArray();
        return $"/v1/undo/{changes.Single(change => (string?)change!["subject"]!["name"] == name)!["id"]}";
    }

    private async Task<HttpStatusCode> SendAsync(string? user, HttpMethod method, string path, string? json = null)
    {
        using HttpClient http = fixture.CreateHttp(user);
        using var request = new HttpRequestMessage(method, path)
        {
            Content = json is null ? null : new StringContent(json, null, "application/json"),
        };
        using HttpResponseMessage response = await http.SendAsync(request, Stop);
        return response.StatusCode;
    }
}
