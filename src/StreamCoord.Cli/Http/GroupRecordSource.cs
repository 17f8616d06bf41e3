using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Http;

/// <summary>
/// Reads records as a group member. Commits a chunk only when the caller asks for the next. So a caller that fails commits nothing of its
/// chunk, whose earlier records may be unread in a closed pipe.
/// </summary>
internal static class GroupRecordSource
{
    private const int PollRecordsMax = 100_000;

    /// <summary>Half of the time for which the process lives on after a signal.</summary>
    private static readonly TimeSpan LeaveDelay = TimeSpan.FromSeconds(1);

    /// <summary>Joins the group, and reads until it is cancelled or the caller has no records left to print.</summary>
    public static async IAsyncEnumerable<RecordChunk> ReadAsync(
        Invocation call,
        RecordSourceOptions options,
        string group,
        Func<long> left,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        string name = $"streamcoord-{Guid.NewGuid():N}";
        ConsumerApi consumer = await JoinAsync(call, options, group, name, stop);
        // If a signal finds the caller blocked in a full pipe, the member would otherwise keep its partitions for minutes.
        await using ITimer late = call.Terminal.Time.CreateTimer(
            _ => _ = LeaveAsync(),
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        await using CancellationTokenRegistration signal = call.Stop.Register(() => late.Change(LeaveDelay, Timeout.InfiniteTimeSpan));
        try
        {
            while (left() > 0)
            {
                (RecordChunk? chunk, JsonElement rest) = (null, default);
                try
                {
                    ApiRoute poll = consumer.Poll(Math.Min(left(), PollRecordsMax), options.Decoding);
                    using HttpResponseMessage response = await call.Gateway.OpenAsync(poll, stop);
                    (chunk, rest) = await RecordChunk.ReadJsonAsync(response, null, stop);
                }
                catch (CliException gone) when (gone.Status == HttpStatusCode.NotFound)
                {
                    consumer = await JoinAsync(call, options, group, name, stop);
                    continue;
                }
                yield return chunk;
                await CommitAsync(call, consumer, rest.GetProperty("receipt").GetString()!);
            }
        }
        finally
        {
            await LeaveAsync();
        }

        Task LeaveAsync() => call.Gateway.SendIfExistsAsync(consumer.Leave().ToRequest(), CancellationToken.None);
    }

    // A consumer is often started before its producer has created the topic.
    private static async Task<ConsumerApi> JoinAsync(
        Invocation call,
        RecordSourceOptions options,
        string group,
        string name,
        CancellationToken stop
    )
    {
        try
        {
            return await SendAsync(waitsForTopics: false);
        }
        catch (CliException missing)
            when (missing.Message.StartsWith(ErrorCode.UnknownTopicOrPartition.WireName(), StringComparison.Ordinal))
        {
            ConsumerApi consumer = await SendAsync(waitsForTopics: true);
            call.Terminal.Note($"{missing.Message} Waiting for it.");
            return consumer;
        }

        async Task<ConsumerApi> SendAsync(bool waitsForTopics)
        {
            HttpContent body = ApiClient.Json(new ConsumerCreation(options.Topics, options.From, waitsForTopics));
            return new((await call.Gateway.SendAsync(ConsumerApi.Join(group, name), body, stop)).Url);
        }
    }

    // Ctrl-C does not cancel it, because the records have been printed.
    private static async Task CommitAsync(Invocation call, ConsumerApi consumer, string receipt)
    {
        try
        {
            await call.Gateway.SendAsync(consumer.Commit(), ApiClient.Json(new PollReceipt(receipt)), CancellationToken.None);
        }
        catch (CliException stale) when (stale.Status is HttpStatusCode.Conflict or HttpStatusCode.NotFound)
        {
            call.Terminal.Note("The group has rebalanced. It delivers the last printed records again, here or to another consumer.");
        }
    }
}
