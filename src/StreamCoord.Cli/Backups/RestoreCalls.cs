using System.Net;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Grains.Backups;

namespace StreamCoord.Cli.Backups;

/// <summary>The requests that restore into one topic. Each can be repeated, so it is retried while a leader changes. Stateless.</summary>
internal sealed class RestoreCalls(Invocation call, string topic)
{
    private const int SilentAttemptsMax = 8;

    public string TargetName => topic;

    /// <summary>Returns the unfinished restore, or null if the name is free. Fails if another topic has the name.</summary>
    public Task<TopicRestoreStatus?> FindUnfinishedAsync() => RetryAsync(() => call.FindAsync(RestoreApi.Describe(topic)));

    public Task<TopicRestoreStatus> BeginAsync(string id, string sourceName, ArchivedTopic source) =>
        RetryAsync(() =>
            call.SendAsync(
                RestoreApi.Begin(topic),
                BodyOf(
                    new TopicRestoreStart(
                        id,
                        source.Partitions.Count,
                        source.Configs,
                        source.Partitions.Sum(each => each.CountBytesFrom(each.Start))
                    )
                    {
                        SourceTopic = sourceName,
                        SourceAcls = source.Acls,
                    }
                )
            )
        );

    public Task AppendAsync(TopicRestoreStatus restore, int partition, Offset from, ReadOnlyMemory<byte> batches)
    {
        // A refusal, such as that of too large a batch, then arrives before the upload, instead of breaking it.
        call.Gateway.Headers.ExpectContinue = true;
        return RetryAsync(() =>
            call.SendAsync(
                RestoreApi.Append(topic, partition, restore.TopicId, from.Value),
                new ReadOnlyMemoryContent(batches) { Headers = { ContentType = new("application/octet-stream") } }
            )
        );
    }

    public Task FinishAsync(TopicRestoreStatus restore, ArchivedTopic source)
    {
        var finish = new TopicRestoreFinish(
            [.. source.Partitions.Select(each => each.Start.Value)],
            [.. source.Partitions.Select(each => each.End.Value)],
            source.CommittedProducers
        );
        return RetryAsync(() => call.SendAsync(RestoreApi.Finish(topic, restore.TopicId), BodyOf(finish)));
    }

    private static JsonContent BodyOf<T>(T model) => JsonContent.Create(model, ApiJson.Of<T>());

    private Task<T> RetryAsync<T>(Func<Task<T>> send)
    {
        int failures = 0;
        return new Retry(call.Terminal.Time, TimeSpan.FromMinutes(1), PauseMs: 250).IdempotentAsync(
            send,
            mayPass: MayPass,
            stop: call.Stop
        );

        bool MayPass(Exception failure)
        {
            bool isBusy = failure is CliException { Status: HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests };
            if (isBusy && ++failures == SilentAttemptsMax)
            {
                call.Terminal.Note($"Retrying for up to a minute. {failure.Message}");
            }
            return isBusy;
        }
    }
}
