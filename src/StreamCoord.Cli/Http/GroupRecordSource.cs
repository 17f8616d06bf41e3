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

    private static readonly TimeSpan RejoinDelay = TimeSpan.FromSeconds(1);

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
            await call.Gateway.SendIfExistsAsync(consumer.Leave().ToRequest(), CancellationToken.None);
        }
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
        for (bool isFirst = true; ; isFirst = false)
        {
            try
            {
                HttpContent body = ApiClient.Json(new ConsumerCreation(options.Topics, options.From));
                return new((await call.Gateway.SendAsync(ConsumerApi.Join(group, name), body, stop)).Url);
            }
            catch (CliException missing)
                when (missing.Message.StartsWith(ErrorCode.UnknownTopicOrPartition.WireName(), StringComparison.Ordinal))
            {
                if (isFirst)
                {
                    call.Terminal.Note($"{missing.Message} Waiting for it.");
                }
                await Task.Delay(RejoinDelay, call.Terminal.Time, stop);
            }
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
