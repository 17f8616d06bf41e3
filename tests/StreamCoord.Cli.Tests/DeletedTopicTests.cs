using System.Net;
using System.Text.Json.Nodes;

namespace StreamCoord.Cli.Tests;

/// <summary>Readers without a group learn that their topic is gone.</summary>
public sealed class DeletedTopicTests(OneSilo silo)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Consume_FailsWhenItsTopicIsDeleted()
    {
        (await silo.RunAsync(["produce", "vanishing"], "one\n")).Done();
        await using var output = new AwaitedWriter();
        string[] consume = ["consume", "vanishing", "--from-beginning", "--url", $"{silo.Silo.Http.BaseAddress}"];
        Task<int> consuming = Tool.RunUntilAsync(consume, output, output, "", Stop);
        await output.AwaitAsync("one");

        (await silo.RunAsync(["topics", "delete", "vanishing", "--yes"])).Done();

        await output.AwaitAsync("the topic was deleted");
        Assert.Equal(ExitCodes.Refused, await consuming);
    }

    [Theory]
    [InlineData("successor-paged", "partitions/0/records?offset=1")]
    [InlineData("successor-streamed", "records:stream?from=earliest")]
    public async Task AReaderThatNamesTheId_DoesNotResumeInASuccessor(string topic, string route)
    {
        (await silo.RunAsync(["produce", topic], "old\n")).Done();
        string page = await silo.Silo.Http.GetStringAsync(new Uri($"/v1/topics/{topic}/partitions/0/records", UriKind.Relative), Stop);
        string path = $"/v1/topics/{topic}/{route}&topic_id={JsonNode.Parse(page)!["topic_id"]}";
        Assert.Equal(HttpStatusCode.OK, await StatusOfAsync(path));

        (await silo.RunAsync(["topics", "delete", topic, "--yes"])).Done();
        (await silo.RunAsync(["produce", topic], "first\nsecond\n")).Done();

        Assert.Equal(HttpStatusCode.NotFound, await StatusOfAsync(path));
        Assert.Equal(HttpStatusCode.BadRequest, await StatusOfAsync($"{path}x"));
    }

    private async Task<HttpStatusCode> StatusOfAsync(string path)
    {
        var address = new Uri(path, UriKind.Relative);
        using HttpResponseMessage response = await silo.Silo.Http.GetAsync(address, HttpCompletionOption.ResponseHeadersRead, Stop);
        return response.StatusCode;
    }
}
