using System.Net;
using System.Text;
using System.Text.Json;
using CsCheck;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Gateway.Http.Tests.Fakes;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;

namespace StreamCoord.Gateway.Http.Tests;

public sealed class ImportResumeTests
{
    private const string JsonLines = "application/x-ndjson";

    [Fact]
    public async Task A_wrong_line_in_a_large_file_leaves_exactly_the_lines_before_it()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t", 3, ("max.message.bytes", "1000"));
        string[] lines = [.. Enumerable.Range(0, 500).Select(i => $$"""{"key":"k{{i}}","value":"{{i}}"}""")];
        string[] broken = [.. lines];
        broken[399] = "{";

        JsonElement problem = (await host.ImportAsync("t", string.Join('\n', broken), JsonLines)).Problem(400, "INVALID_REQUEST");

        Assert.Equal(
            (400, 399, "400"),
            (problem.GetProperty("line").GetInt32(), problem.GetProperty("imported").GetInt32(), problem.GetProperty("resume").GetString())
        );
        Assert.Contains("399 records were imported", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Equal(
            101,
            (await host.ImportAsync("t", string.Join('\n', lines), JsonLines, "?resume=400")).Json.GetProperty("records").GetInt32()
        );
        Assert.Equal(Enumerable.Range(0, 500), ValuesOf(host, 3));
    }

    [Fact]
    public async Task A_wrong_line_in_a_small_file_leaves_nothing()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();

        JsonElement problem = (await host.ImportAsync("t", "{}\n{", JsonLines)).Problem(400, "INVALID_REQUEST");

        Assert.Contains("No record was imported", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.False(problem.TryGetProperty("resume", out _));
        Assert.Empty(host.Cluster.Partition("t", 0).Values);
    }

    [Fact]
    public async Task Lines_that_are_typed_are_appended_at_once()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        FakePartition partition = host.Cluster.Partition("t", 0);
        var appended = new TaskCompletionSource();
        partition.BeforeAppend = () =>
        {
            appended.TrySetResult();
            return Task.CompletedTask;
        };

        Answer answer = await host.SendAsync(
            HttpMethod.Post,
            "/v1/topics/t/records:import",
            new TypedContent("first\nsec", appended.Task, "ond")
        );

        Assert.Equal(2, answer.Json.GetProperty("records").GetInt32());
        Assert.Equal(["first", "second"], partition.Values);
    }

    [Fact]
    public async Task Typed_lines_that_are_refused_end_the_import_with_the_next_one()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        var refused = new TaskCompletionSource();
        host.Cluster.Partition("t", 0).AnswerAppend = _ =>
        {
            refused.TrySetResult();
            return AppendReply.Refused(ErrorCode.KafkaStorageError, "The disk is full.");
        };

        (
            await host.SendAsync(HttpMethod.Post, "/v1/topics/t/records:import", new TypedContent("first\n", refused.Task, "second\n"))
        ).Problem(507, "KAFKA_STORAGE_ERROR");
    }

    [Fact]
    public async Task However_often_appends_fail_each_line_is_there_once_in_the_end()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        int run = 0;
        string?[] members = ["\"key\":\"a\",", "\"key\":\"b\",", "\"key\":\"c\",", "\"partition\":1,", "", null];
        Gen<string?> place = Gen.Int[0, members.Length - 1].Select(i => members[i]);
        await Gen.Select(place.Array[1, 400], Gen.Int[1, 4], Gen.Int[0, 30].Array[0, 5])
            .Seeded()
            .SampleAsync(
                async (places, partitionCount, failures) =>
                {
                    string topic = $"t{Interlocked.Increment(ref run)}";
                    partitionCount = Math.Max(2, partitionCount);
                    host.Cluster.Create(topic, partitionCount, ("max.message.bytes", "300"));
                    int appends = 0;
                    foreach (int partition in Enumerable.Range(0, partitionCount))
                    {
                        host.Cluster.Partition(topic, partition).BeforeAppend = async () => await Task.Yield();
                        host.Cluster.Partition(topic, partition).AnswerAppend = _ =>
                            failures.Contains(Interlocked.Increment(ref appends))
                                ? AppendReply.Refused(ErrorCode.KafkaStorageError, "The disk is full.")
                                : null;
                    }
                    string body = string.Join('\n', places.Select((member, i) => member is null ? "" : $"{{{member}\"value\":\"{i}\"}}"));
                    string query = "";
                    for (int attempt = 0; attempt <= failures.Length; attempt++)
                    {
                        Answer answer = await host.ImportAsync(topic, body, JsonLines, query);
                        if (answer.Status == 200)
                        {
                            break;
                        }
                        query = answer.Json.TryGetProperty("resume", out JsonElement resume) ? $"?resume={resume.GetString()}" : query;
                    }
                    return ValuesOf(host, partitionCount, topic)
                        .SequenceEqual(Enumerable.Range(0, places.Length).Where(i => places[i] is not null));
                },
                iter: 200,
                threads: 2
            );
    }

    [Theory]
    [InlineData("0")]
    [InlineData("-1")]
    [InlineData("x")]
    [InlineData("5/2,any:1-2")]
    [InlineData("5/3")]
    [InlineData("5,any:1-2")]
    [InlineData("5/3,any:1")]
    [InlineData("5/3,x:1-2")]
    public void What_is_no_place_to_resume_is_refused(string text) => Assert.Null(ImportProgress.Parse(text, 3));

    /// <summary>Sends two pieces of text, the second after a task completes.</summary>
    private sealed class TypedContent(string first, Task pause, string second) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(Encoding.UTF8.GetBytes(first));
            await stream.FlushAsync();
            await pause.WaitAsync(RealTime.Limit(seconds: 30));
            await stream.WriteAsync(Encoding.UTF8.GetBytes(second));
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }

    private static IEnumerable<int> ValuesOf(GatewayHost host, int partitionCount, string topic = "t") =>
        Enumerable
            .Range(0, partitionCount)
            .SelectMany(partition => host.Cluster.Partition(topic, partition).Values)
            .Select(int.Parse)
            .Order();
}
