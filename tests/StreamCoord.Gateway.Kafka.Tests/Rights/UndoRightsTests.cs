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
        string renamed = fixture.NewName();
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        await admin.AllowAsync("User:bob", renamed, KafkaOperations.Topic(AclOperation.Create));

        string route = await DeleteAsync(admin, fixture.NewName());
        Assert.Equal(HttpStatusCode.NotFound, await SendAsync("bob", HttpMethod.Post, $"{route}?as={renamed}"));
        Assert.Equal(HttpStatusCode.NotFound, await SendAsync(null, HttpMethod.Post, route));
        Assert.Equal(HttpStatusCode.NotFound, await SendAsync(null, HttpMethod.Delete, route));
        route = await DeleteAsync(admin, fixture.NewName(), AclOperation.Describe);
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Post, $"{route}?as={renamed}"));
        route = await DeleteAsync(admin, fixture.NewName(), AclOperation.Read);
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Post, $"{route}?as={renamed}"));
        route = await DeleteAsync(admin, fixture.NewName(), AclOperation.Read, AclOperation.Create);
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Post, $"{route}?as={fixture.NewName()}"));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Delete, route));
        Assert.Equal(HttpStatusCode.OK, await SendAsync("bob", HttpMethod.Post, $"{route}?as={renamed}"));
    }

    [Fact]
    public async Task ATopicWithoutAcls_StaysClosedToTheNextOwnerOfItsName()
    {
        string name = fixture.NewName();
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        string route = await DeleteAsync(admin, name);
        await admin.AllowAsync("User:bob", name, KafkaOperations.Topic(AclOperation.All));

        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Post, route));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("bob", HttpMethod.Delete, route));
        Assert.NotEqual(HttpStatusCode.OK, await SendAsync("admin", HttpMethod.Post, route));
        Assert.Equal(HttpStatusCode.OK, await SendAsync("admin", HttpMethod.Post, $"{route}?as={fixture.NewName()}"));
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

    // Returns the route that undoes the deletion of a new topic on which bob had these permissions.
    private async Task<string> DeleteAsync(KafkaClient admin, string name, params AclOperation[] allowed)
    {
        await admin.CreateTopicAsync(name);
        foreach (AclOperation operation in allowed)
        {
            await admin.AllowAsync("User:bob", name, KafkaOperations.Topic(operation));
        }
        await SendAsync("admin", HttpMethod.Delete, $"/v3/clusters/{fixture.ClusterId}/topics/{name}");
        return await FindRouteAsync(name);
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
