using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.Cli.Tests.Mirrors;

namespace StreamCoord.Cli.Tests.Undo;

/// <summary>A change is held to what its caller has seen.</summary>
public sealed class ConditionTests(UndoSite fixture) : IClassFixture<UndoSite>
{
    private Site Site => fixture.Site;

    [Theory]
    [InlineData("""{"/v1/tree/znode?path=/PATH":{"stat":{"version":0}}}""", 204, "")]
    [InlineData("""{"/v1/tree/znode?path=/PATH":{"stat":{"version":1}}}""", 412, "'version' was 1, and is now 0.")]
    [InlineData("""{"/v1/tree/znode?path=/PATH":{"stat":{"vresion":0}}}""", 412, "'vresion' was 0, and is now absent.")]
    [InlineData("""{"/v1/tree/znode?path=/missing":{"stat":{"version":0}}}""", 412, "It no longer exists.")]
    [InlineData("""{"/v1/tree/children?path=/":{"items":[{"path":"/PATH","children":0}]}}""", 204, "")]
    [InlineData("""{"/v1/tree/children?path=/":{"items":[{"path":"/missing","children":0}]}}""", 412, "/missing is gone.")]
    [InlineData("""{"/v1/tree/children?path=/":{"items":[{"path":"/missing","children":null}]}}""", 204, "")]
    [InlineData("""{"/v1/tree/znode?path=PATH":{"stat":{"version":0}}}""", 400, "present state could not be read")]
    [InlineData("""{"/v1/live?part=/v1/topics":{"total":0}}""", 400, "not a route that it can compare")]
    [InlineData("""{"/v1/topics":{}}""", 400, "must map 1 to 4 routes")]
    [InlineData("""{"/v1/topics":{"total":0,"total":1}}""", 400, "is not one JSON object")]
    [InlineData("version=0", 400, "is not one JSON object")]
    public async Task TheHeader_DecidesWhetherAChangeHappens(string condition, int status, string detail)
    {
        string name = $"{Guid.NewGuid():N}";
        await Site.RunAsync($"znodes create /{name}");

        (HttpStatusCode answer, string body) = await SendAsync(HttpMethod.Delete, $"/v1/znodes/{name}", condition.Replace("PATH", name));

        Assert.Equal(status, (int)answer);
        Assert.Contains(detail, body == "" ? "" : $"{JsonNode.Parse(body)!["detail"]}", StringComparison.Ordinal);
        Assert.Equal(status != 204, (await Site.TryAsync($"znodes get /{name}")).Code == ExitCodes.Done);
    }

    [Fact]
    public async Task OfWritersThatHaveSeenTheSameVersion_OneSucceeds()
    {
        await Site.RunAsync("znodes create /contended");
        const string Condition = """{"/v1/tree/znode?path=/contended":{"summary":{"path":"/contended"},"stat":{"version":0}}}""";

        (HttpStatusCode Status, string)[] answers = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(_ => SendAsync(HttpMethod.Put, "/v1/znodes/contended", Condition))
        );

        Assert.Equal([200, .. Enumerable.Repeat(412, 19)], answers.Select(answer => (int)answer.Status).Order());
    }

    [Theory]
    [InlineData("topics delete")]
    [InlineData("topics delete-records --before latest")]
    [InlineData("topics alter -c retention.ms=1")]
    public async Task ATopicThatIsCreatedAgainDuringTheToolsQuestion_IsLeftAlone(string command)
    {
        string topic = $"asked-{command.Length}";
        await Site.RunAsync($"produce {topic}", "old");

        ToolResult result = await AnswerAsync($"{command} {topic}", async () =>
        {
            await Site.RunAsync($"topics delete {topic} --yes");
            await Site.RunAsync($"produce {topic}", "new");
        });

        Assert.Contains("It was deleted and created again.", result.Error, StringComparison.Ordinal);
        Assert.Equal("new\n", await Site.RunAsync($"consume {topic} --from-beginning --exit"));
    }

    [Fact]
    public async Task AJobThatArrivesDuringTheToolsQuestion_IsNotPurged()
    {
        await Site.RunAsync("queues create askers --topic asked-jobs");
        await Site.RunAsync("produce asked-jobs", "early");

        ToolResult result = await AnswerAsync("queues purge askers", async () =>
        {
            await Site.RunAsync("produce asked-jobs", "late");
            await Site.RunAsync("queues describe askers");
        });

        Assert.Contains("Purged 1 job.", result.Done().Out, StringComparison.Ordinal);
        Assert.Contains("late", await Site.RunAsync("queues take askers asked-jobs"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("queues purge NAME", "queues reset NAME NAME --to earliest --yes", "The queue was reset")]
    [InlineData("queues cancel NAME NAME:0:1", "topics delete NAME --yes", "The jobs' topic was deleted")]
    [InlineData("queues reset NAME NAME --to latest", "topics list", "'depth' was 1")]
    [InlineData("queues delete NAME", "topics list", "'depth' was 1")]
    public async Task OtherJobs_AreNotTakenForThoseThatWereConfirmed(string command, string change, string refusal)
    {
        string name = $"moved-{command.Length}";
        await Site.RunAsync($"queues create {name} --topic {name}");
        await Site.RunAsync($"produce {name}", "finished");
        await Site.RunAsync($"queues purge {name} --yes");
        await Site.RunAsync($"produce {name}", "confirmed");

        ToolResult result = await AnswerAsync(command.Replace("NAME", name), async () =>
        {
            await Site.RunAsync(change.Replace("NAME", name));
            await Site.RunAsync($"produce {name}", "other\nother");
            await Site.RunAsync($"queues take {name} {name}");
        });

        Assert.Contains(refusal, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ANameThatEndsInASpace_IsNotTakenForItsNeighbor()
    {
        await RunAsync("create", "/é");
        await RunAsync("create", "/é ");

        await RunAsync("delete", "/é ");

        await RunAsync("get", "/é");

        async Task RunAsync(string command, string path) =>
            (await Tool.RunAsync(["znodes", command, path, "--url", $"{Site.Server.HttpAddress}"])).Done();
    }

    // The tool waits for a key on a thread of its own.
    private Task<ToolResult> AnswerAsync(string command, Func<Task> meanwhile) => Tool.AnswerAsync(Site.Server.HttpAddress, command, () =>
        {
            Task.Run(meanwhile).GetAwaiter().GetResult();
            return 'y';
        });

    private async Task<(HttpStatusCode, string)> SendAsync(HttpMethod method, string path, string condition)
    {
        using var http = new HttpClient { BaseAddress = Site.Server.HttpAddress };
        using var request = new HttpRequestMessage(method, path) { Headers = { { "StreamCoord-If", condition } } };
        using HttpResponseMessage response = await http.SendAsync(request, TestContext.Current.CancellationToken);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }
}
