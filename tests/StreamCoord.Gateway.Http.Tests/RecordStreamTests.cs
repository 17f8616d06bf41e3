using System.IO.Pipelines;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Gateway.Http.Tests.Fakes;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;

namespace StreamCoord.Gateway.Http.Tests;

public sealed class RecordStreamTests
{
    [Fact]
    public async Task Records_are_unnamed_events_with_the_position_after_them_as_id()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t");
        FakePartition partition = host.Cluster.Partition("t", 0);
        partition.Add("a", "b");
        await using EventReader events = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream?from=earliest");

        Assert.Equal(("0=1", "a"), await events.NextAsync());
        Assert.Equal(("0=2", "b"), await events.NextAsync());
        partition.Add("c");
        Assert.Equal(("0=3", "c"), await events.NextAsync());
    }

    [Fact]
    public async Task A_stream_from_latest_shows_only_what_comes()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t");
        host.Cluster.Partition("t", 0).Add("old");
        await using EventReader events = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream");
        host.Cluster.Partition("t", 0).Add("new");
        Assert.Equal(("0=2", "new"), await events.NextAsync());
    }

    [Fact]
    public async Task A_stream_continues_after_any_of_its_events_without_loss_or_repetition()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t", 3);
        string[] all = [.. Enumerable.Range(0, 30).Select(i => $"{i}")];
        for (int i = 0; i < all.Length; i += 5)
        {
            host.Cluster.Partition("t", i / 5 % 3).Add(all[i..(i + 5)]);
        }
        for (int cut = 1; cut < all.Length; cut += 4)
        {
            var seen = new List<string>();
            string id = "";
            await using (EventReader first = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream?from=earliest"))
            {
                for (int i = 0; i < cut; i++)
                {
                    (id, string value) = await first.NextAsync();
                    seen.Add(value);
                }
            }
            await using EventReader second = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream?from=latest", id);
            while (seen.Count < all.Length)
            {
                seen.Add((await second.NextAsync()).Value);
            }
            Assert.Equal(all.Order(), seen.Order());
        }
    }

    [Fact]
    public async Task Partitions_added_later_are_followed_from_their_start_and_a_quiet_stream_sends_heartbeats()
    {
        var time = new FakeTimeProvider();
        await using GatewayHost host = await GatewayHost.StartAsync(time, ("StreamHeartbeatMs", "1000"));
        host.Cluster.Create("t");
        await using EventReader events = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream");
        host.Cluster.Create("t", 2);
        host.Cluster.Partition("t", 1).Add("added");
        Task<(string, string)> next = events.NextAsync();
        await Poll.AdvanceUntilAsync(() => time.Advance(TimeSpan.FromMilliseconds(1000)), () => next.IsCompleted);
        Assert.Equal(("0=0,1=1", "added"), await next);
        Assert.Contains(": heartbeat", events.Comments);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_quiet_stream_can_be_resumed_from_its_start_and_from_each_heartbeat(bool afterHeartbeat)
    {
        var time = new FakeTimeProvider();
        await using GatewayHost host = await GatewayHost.StartAsync(time, ("StreamHeartbeatMs", "1000"));
        host.Cluster.Create("t");
        host.Cluster.Partition("t", 0).Add("old");
        string id;
        await using (EventReader first = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream"))
        {
            id = await first.NextPositionAsync();
            if (afterHeartbeat)
            {
                Task<string> next = first.NextPositionAsync();
                await Poll.AdvanceUntilAsync(() => time.Advance(TimeSpan.FromMilliseconds(1000)), () => next.IsCompleted);
                id = await next;
            }
        }
        host.Cluster.Partition("t", 0).Add("missed");
        await using EventReader second = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream", id);
        Assert.Equal(("0=2", "missed"), await second.NextAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_topic_of_many_partitions_can_be_resumed(bool byHeader)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t", 3000);
        string id;
        await using (EventReader first = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream"))
        {
            id = await first.NextPositionAsync();
        }
        host.Cluster.Partition("t", 2999).Add("missed");
        await using EventReader second = byHeader
            ? await EventReader.OpenAsync(host, "/v1/topics/t/records:stream", id)
            : await EventReader.OpenAsync(host, "/v1/topics/t/records:stream", body: id);
        Assert.Equal("missed", (await second.NextAsync()).Value);
    }

    [Fact]
    public async Task Offsets_that_are_gone_are_passed_over_with_a_comment()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t");
        FakePartition partition = host.Cluster.Partition("t", 0);
        partition.Add("a", "b", "c", "d");
        partition.TrimTo(2);
        await using EventReader events = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream", "0=0");
        Assert.Equal(("0=3", "c"), await events.NextAsync());
        Assert.Contains(events.Comments, comment => comment.Contains("Resuming at offset 2", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Records_that_have_replaced_lost_ones_are_not_skipped(bool resumes)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t");
        FakePartition partition = host.Cluster.Partition("t", 0);
        partition.Add("kept");
        partition.Add("lost");
        await using EventReader running = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream", "0=1");
        Assert.Equal(("0=2", "lost"), await running.NextAsync());

        partition.Replace(from: 1, "a", "b");

        await using EventReader resumed = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream?after_loss=rewind", "0=2");
        EventReader events = resumes ? resumed : running;
        Assert.Equal(("0=2;0=1", "a"), await events.NextAsync());
        Assert.Equal(("0=3;0=1", "b"), await events.NextAsync());
        Assert.Contains(events.Comments, comment => comment.Contains("given up. Resuming at offset 1", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("0=2;0=1", null)]
    [InlineData(null, "0=2")]
    [InlineData(null, null)]
    public async Task A_position_from_after_a_loss_or_a_seek_repeats_nothing(string? id, string? seek)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t");
        FakePartition partition = host.Cluster.Partition("t", 0);
        partition.Replace(from: 0, "a", "b");
        if (id is null && seek is null)
        {
            await using EventReader latest = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream");
            id = await latest.NextPositionAsync();
        }
        partition.Add("c");

        string path = seek is null ? "/v1/topics/t/records:stream" : "/v1/topics/t/records:stream?after_loss=continue";
        await using EventReader events = await EventReader.OpenAsync(host, path, id, body: seek);

        Assert.Equal("0=2;0=1", await events.NextPositionAsync());
        Assert.Equal(("0=3;0=1", "c"), await events.NextAsync());
    }

    [Theory]
    [InlineData("0=1", 200)]
    [InlineData("0=2", 410)]
    [InlineData("0=3", 410)]
    [InlineData("0=4", 200)]
    public async Task An_id_without_a_history_is_refused_only_if_other_records_have_its_offset(string id, int status)
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t");
        FakePartition partition = host.Cluster.Partition("t", 0);
        partition.Add("kept");
        partition.Replace(from: 1, "a", "b");

        foreach ((string? header, string? body) in new[] { (id, default(string)), (null, id) })
        {
            if (status == 200)
            {
                await using EventReader events = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream", header, body);
                Assert.Equal(("0=2;0=1", "a"), await events.NextAsync());
                continue;
            }
            using HttpResponseMessage refusal = await EventReader.SendAsync(host, "/v1/topics/t/records:stream", header, body);
            string problem = await refusal.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
            Assert.Equal(status, (int)refusal.StatusCode);
            Assert.Contains("others have the offsets from 1 on", problem, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_offsets_that_an_older_tool_posts_are_a_seek()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t");
        host.Cluster.Partition("t", 0).Replace(from: 0, "a", "b");

        await using EventReader events = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream", null, "0=1", Encoding.ASCII);

        Assert.Equal(("0=2;0=1", "b"), await events.NextAsync());
    }

    [Fact]
    public async Task Failures_that_pass_do_not_end_a_stream()
    {
        var time = new FakeTimeProvider();
        await using GatewayHost host = await GatewayHost.StartAsync(time);
        host.Cluster.Create("t");
        FakePartition partition = host.Cluster.Partition("t", 0);
        partition.Add("a");
        int failures = 0;
        partition.AnswerFetch = request =>
            failures++ switch
            {
                0 => throw new TimeoutException(),
                1 => new FetchReply(ErrorCode.NotLeaderOrFollower, "Moved.", RecordData.Empty, Offset.None, Offset.None, Offset.None),
                _ => null,
            };
        await using EventReader events = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream?from=earliest");
        Task<(string, string)> next = events.NextAsync();
        await Poll.AdvanceUntilAsync(() => time.Advance(TimeSpan.FromMilliseconds(100)), () => next.IsCompleted);
        Assert.Equal(("0=1", "a"), await next);
    }

    [Fact]
    public async Task A_stream_ends_when_its_topic_is_deleted()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t");
        FakePartition partition = host.Cluster.Partition("t", 0);
        partition.Add("a");
        await using EventReader events = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream?from=earliest");
        await events.NextAsync();
        await host.Cluster.Topic("t").Delete();
        partition.Add("wakes the reader");
        await events.ReadToEndAsync();
        Assert.Contains(events.Comments, comment => comment.Contains("Stream closed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Nothing_is_sent_after_the_first_partition_has_closed_the_stream()
    {
        using var sent = new MemoryStream();
        using var ended = new CancellationTokenSource();
        var memory = new RequestMemory(RequestMemory.DefaultBytesMax, RequestMemory.DefaultPatience);
        using var output = new StreamOutput(
            new StreamPosition(),
            IsolationLevel.ReadCommitted,
            PipeWriter.Create(sent),
            memory,
            TimeProvider.System,
            decoder: null
        );
        await output.CloseAsync("first", ended.Token);
        long length = sent.Length;

        Task later = Task.WhenAll(output.CloseAsync("second", ended.Token), output.WritePositionAsync("heartbeat", ended.Token));
        await ended.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => later);
        Assert.NotEqual(0, length);
        Assert.Equal(length, sent.Length);
    }

    [Fact]
    public async Task A_stream_ends_cleanly_when_the_service_stops()
    {
        await using GatewayHost host = await GatewayHost.StartAsync();
        host.Cluster.Create("t");
        host.Cluster.Partition("t", 0).Add("a");
        await using EventReader events = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream?from=earliest");
        await events.NextAsync();
        host.BeginStop();
        await events.ReadToEndAsync();
    }

    [Fact]
    public async Task What_a_stream_cannot_use_is_refused()
    {
        await using GatewayHost host = await GatewayHost.StartAsync(null, ("StreamsMax", "1"));
        host.Cluster.Create("t");
        (await host.GetAsync("/v1/topics/t/records:stream?from=middle")).Problem(400, "INVALID_REQUEST");
        (await host.GetAsync("/v1/topics/none/records:stream")).Problem(404, "UNKNOWN_TOPIC_OR_PARTITION");
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/topics/t/records:stream")
        {
            Headers = { { "Last-Event-ID", "zero" } },
        };
        using HttpResponseMessage response = await host.Client.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(400, (int)response.StatusCode);

        await using EventReader open = await EventReader.OpenAsync(host, "/v1/topics/t/records:stream");
        (await host.GetAsync("/v1/topics/t/records:stream")).Problem(503, "REQUEST_TIMED_OUT");
    }

    /// <summary>Reads server-sent events.</summary>
    private sealed class EventReader : IAsyncDisposable
    {
        private readonly HttpResponseMessage _response;
        private readonly StreamReader _lines;

        private EventReader(HttpResponseMessage response, Stream stream)
        {
            _response = response;
            _lines = new StreamReader(stream);
        }

        public List<string> Comments { get; } = [];

        public static async Task<EventReader> OpenAsync(
            GatewayHost host,
            string path,
            string? lastEventId = null,
            string? body = null,
            Encoding? encoding = null
        )
        {
            HttpResponseMessage response = await SendAsync(host, path, lastEventId, body, encoding);
            Assert.Equal((200, "text/event-stream"), ((int)response.StatusCode, response.Content.Headers.ContentType?.ToString()));
            return new EventReader(response, await response.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken));
        }

        public static async Task<HttpResponseMessage> SendAsync(
            GatewayHost host,
            string path,
            string? lastEventId,
            string? body,
            Encoding? encoding = null
        )
        {
            using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, path)
            {
                Content = body is null ? null : new StringContent(body, encoding),
            };
            request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("text/event-stream"));
            if (lastEventId is not null)
            {
                request.Headers.Add("Last-Event-ID", lastEventId);
            }
            return await host.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
        }

        /// <summary>The id of the next event without a record.</summary>
        public async Task<string> NextPositionAsync()
        {
            while (await _lines.ReadLineAsync(TestContext.Current.CancellationToken) is { } line)
            {
                if (line.StartsWith("id: ", StringComparison.Ordinal))
                {
                    Assert.Equal("", await _lines.ReadLineAsync(TestContext.Current.CancellationToken));
                    return line[4..];
                }
            }
            throw new EndOfStreamException();
        }

        /// <summary>The next event's id and its record's value.</summary>
        public async Task<(string Id, string Value)> NextAsync()
        {
            string id = "";
            while (await _lines.ReadLineAsync(TestContext.Current.CancellationToken) is { } line)
            {
                if (line.StartsWith(':'))
                {
                    Comments.Add(line);
                }
                else if (line.StartsWith("id: ", StringComparison.Ordinal))
                {
                    id = line[4..];
                }
                else if (line.StartsWith("data: ", StringComparison.Ordinal))
                {
                    Assert.Equal("", await _lines.ReadLineAsync(TestContext.Current.CancellationToken));
                    return (id, JsonElement.Parse(line[6..]).GetProperty("value").GetString()!);
                }
            }
            throw new EndOfStreamException();
        }

        public async Task ReadToEndAsync()
        {
            while (await _lines.ReadLineAsync(TestContext.Current.CancellationToken) is { } line)
            {
                Comments.Add(line);
            }
        }

        public ValueTask DisposeAsync()
        {
            _lines.Dispose();
            _response.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
