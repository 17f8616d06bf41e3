using System.Net;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Undo;

namespace StreamCoord.Cli.Tests;

/// <summary>A time that could mean another is refused before it deletes or moves anything.</summary>
public sealed class GivenTimeTests(UndoSite fixture) : IClassFixture<UndoSite>
{
    private readonly string _topic = $"t{Guid.NewGuid():n}";

    private Site Site => fixture.Site;

    [Theory]
    [InlineData("04.02.2099")]
    [InlineData("4/2/2099")]
    [InlineData("04-02-99")]
    [InlineData("23:59")]
    public async Task AnAmbiguousDate_DeletesNothing(string before)
    {
        await Site.RunAsync($"produce {_topic}", "a\n");

        ToolResult refusal = await Site.TryAsync($"topics delete-records {_topic} --before {before} --yes");

        Assert.Equal((ExitCodes.Usage, true), (refusal.Code, refusal.Error.Contains("begins with its year")));
        Assert.Equal("0:a", await Site.ReadAsync(_topic));
    }

    [Fact]
    public async Task ATimeInTheFuture_IsPointedOut()
    {
        await Site.RunAsync($"produce {_topic}", "a\n");

        Assert.Contains("in the future", await Site.RefusalOfAsync($"topics delete-records {_topic} --before 2099-02-04"));
        Assert.DoesNotContain("in the future", await Site.RefusalOfAsync($"topics delete-records {_topic} --before 2020-02-04"));
    }

    [Fact]
    public async Task Latest_IsWhatTheTopicHadBeforeTheQuestion()
    {
        await Site.RunAsync($"produce {_topic}", "a\n");

        ToolResult deletion = await Tool.AnswerAsync(Site.Server.HttpAddress, $"topics delete-records {_topic} --before latest", () =>
        {
            Site.WriteAsync(_topic, "b").GetAwaiter().GetResult();
            return 'y';
        });

        Assert.Contains("begins at offset 1.", deletion.Done().Out);
    }

    [Theory]
    [InlineData("4102444800")]
    [InlineData("20990131")]
    [InlineData("209901311200")]
    [InlineData("20990131120000")]
    [InlineData("30")]
    public async Task AnAmbiguousNumber_ResetsNothing(string time)
    {
        await Site.RunAsync($"produce {_topic}", "a\nb\n");
        await Site.CommitAsync(_topic, _topic, 1);

        ToolResult refusal = await Site.TryAsync($"groups reset-offsets {_topic} --to-datetime {time} --execute");

        Assert.Equal((ExitCodes.Usage, true), (refusal.Code, refusal.Error.Contains("is ambiguous")));
        Assert.Equal(1, await Site.OffsetAsync(_topic, _topic));
    }

    [Theory]
    [InlineData("2099-01-31", 1)]
    [InlineData("2099/1/31", 1)]
    [InlineData("2099-01-31T12:00UTC", 1)]
    [InlineData("31-Jan-2099", 1)]
    [InlineData("@4102444800", 1)]
    [InlineData("s@4102444800000", 1)]
    [InlineData("1960-01-01", 0)]
    [InlineData("0", 0)]
    public async Task ATimeWithOneMeaning_IsRead(string time, int offset)
    {
        await Site.RunAsync($"produce {_topic}", "a\n");

        Assert.Equal($"{_topic}:0:{offset}\n", await Site.RunAsync($"topics offsets {_topic} --time {time}"));
    }

    [Theory]
    [InlineData("/v1/topics/{0}/partitions/0/offset?at=1769860800")]
    [InlineData("/v1/records:export?topic={0}&to=1769860800")]
    [InlineData("/v1/topics/{0}/partitions/0/offset?at=20260131")]
    [InlineData("/v1/topics/{0}/partitions/0/offset?at=1769860800000000")]
    public async Task OtherUnitsOverHttp_AreRefused(string path)
    {
        await Site.RunAsync($"produce {_topic}", "a\n");
        using var http = new HttpClient { BaseAddress = Site.Server.HttpAddress };

        using HttpResponseMessage response = await http.GetAsync(
            new Uri(path.Replace("{0}", _topic), UriKind.Relative),
            TestContext.Current.CancellationToken
        );

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("not seconds", await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }
}
