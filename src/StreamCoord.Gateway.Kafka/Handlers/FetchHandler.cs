using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Fetching;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Memory;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using PartitionAnswer = StreamCoord.Protocol.Kafka.Messages.FetchResponse.PartitionData;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>
/// Returns batches as stored, without parsing their records, and waits until enough data is available. Topics are identified by name up to
/// version 12 and by id from 13. Supports fetch sessions (KIP-227).
/// </summary>
internal sealed class FetchHandler(
    FetchPlanner planner,
    FetchReader fetching,
    FetchSessions sessions,
    LeaderHints hints,
    KafkaGatewayOptions options,
    ReaderNotes? notes = null
) : IApiHandler
{
    private const short FirstVersionWithTopicIds = 13;
    private const short FirstVersionWithHints = 16;

    /// <inheritdoc/>
    public short ApiKey => FetchRequest.ApiKey;

    /// <inheritdoc/>
    public short VersionMin => FetchRequest.VersionMin;

    /// <inheritdoc/>
    public short VersionMax => FetchRequest.VersionMax;

    /// <inheritdoc/>
    public bool IsFlexible(short version) => FetchRequest.IsFlexible(version);

    /// <inheritdoc/>
    public async ValueTask<Task<KafkaResponse>> BeginAsync(ReadOnlyMemory<byte> body, KafkaRequestContext context)
    {
        FetchRequest request = Read(body, context.Version);
        FetchPlan plan = await planner.PlanAsync(request, context.Version);
        if (plan.Error != ErrorCode.None)
        {
            return Task.FromResult(Answer(new FetchResponse { ErrorCode = (short)plan.Error }, context, []));
        }
        FetchSet partitions = plan.Session ?? (FetchSet)context.Client.TakeFetches().Begin(plan.Targets, context.Access);
        // Reserve in request order: responses are sent in that order, and only sending one frees memory for the next.
        long bytesMax = Math.Min(Math.Clamp(request.MaxBytes, 0, options.FetchBytesMax), partitions.BytesMax);
        return AnswerAsync(request, plan, partitions, context, context.Answers.TakeAsync(bytesMax), bytesMax);
    }

    private static FetchRequest Read(ReadOnlyMemory<byte> body, short version)
    {
        var reader = new KafkaReader(body);
        return FetchRequest.Read(ref reader, version);
    }

    private static KafkaResponse Answer(FetchResponse response, KafkaRequestContext context, IReadOnlyList<IDisposable> owned) =>
        new(response, context.Version, FetchResponse.IsFlexible(context.Version), owned);

    private async Task<KafkaResponse> AnswerAsync(
        FetchRequest request,
        FetchPlan plan,
        FetchSet partitions,
        KafkaRequestContext context,
        Task granted,
        long bytesMax
    )
    {
        await granted;
        var room = new Room(context.Answers, bytesMax);
        bool isRepeated = false;
        try
        {
            FetchClient client = FetchClient.Of(request, context.Version, context.Access, context.Throttle.FetchBytesMax) with
            {
                SendsFiles = context.SendsFiles,
                Listener = context.Client.Listener,
            };
            FetchRound round = await fetching.ReadAsync(request, partitions, client, context.Stopping);
            if ((round.SizeBytes > 0 && context.Client.Sasl.FindRevocation() is not null) || !context.Throttle.TryFetch(round.SizeBytes))
            {
                round.Dispose();
                return Answer(new FetchResponse { SessionId = plan.Session?.Id ?? FetchSessions.None }, context, [room]);
            }
            context.Client.CountOut(round.SizeBytes);
            notes?.NoteFetch(round, context);
            (int sessionId, IReadOnlyList<(FetchTarget Target, PartitionAnswer Answer)> reported) = Report(plan, round, context.Version);
            for (int i = 0; i < reported.Count; i++)
            {
                // Answers without an error can be shared between requests.
                if (reported[i].Answer is { ErrorCode: not 0 } failed)
                {
                    failed.ErrorCode = (short)OlderErrors.OfFetch((ErrorCode)failed.ErrorCode, context.Version);
                }
            }
            // A request with errors may name any number of partitions that do not exist.
            isRepeated = sessionId == FetchSessions.None && round is { IsUrgent: false, MissingCount: 0 };
            return Answer(
                new FetchResponse
                {
                    SessionId = sessionId,
                    Responses = [.. GroupByTopic(reported)],
                    NodeEndpoints = Hint(reported, context),
                },
                context,
                [.. round.Owned, room]
            );
        }
        catch
        {
            room.Dispose();
            throw;
        }
        finally
        {
            if (isRepeated && partitions is FullFetches kept && kept.TryKeep(sessions))
            {
                context.Client.KeepFetches(kept);
            }
            else
            {
                (partitions as FullFetches)?.Dispose();
            }
        }
    }

    private (int SessionId, IReadOnlyList<(FetchTarget Target, PartitionAnswer Answer)> Reported) Report(
        FetchPlan plan,
        FetchRound round,
        short version
    )
    {
        if (plan.Session is { } session)
        {
            return (session.Id, session.Report(round.Answers));
        }
        if (plan.BeginsSession && sessions.TryBegin(version >= FirstVersionWithTopicIds, plan.Targets) is { } begun)
        {
            begun.Report(round.Answers, keepsOrder: true);
            return (begun.Id, round.Answers);
        }
        return (FetchSessions.None, round.Answers);
    }

    private IReadOnlyList<FetchResponse.NodeEndpoint> Hint(
        IReadOnlyList<(FetchTarget Target, PartitionAnswer Answer)> reported,
        KafkaRequestContext context
    )
    {
        if (context.Version < FirstVersionWithHints)
        {
            return [];
        }
        Dictionary<NodeId, FetchResponse.NodeEndpoint> endpoints = [];
        foreach ((FetchTarget target, PartitionAnswer answer) in reported)
        {
            if (
                (ErrorCode)answer.ErrorCode is ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch
                && hints.Find(target.Partition) is { } leads
                && hints.Reach(leads, context.Client.Listener) is { } broker
            )
            {
                answer.CurrentLeader = new() { LeaderId = leads.Broker.NodeId.Value, LeaderEpoch = leads.Epoch.Value };
                endpoints[broker.NodeId] = new()
                {
                    NodeId = broker.NodeId.Value,
                    Host = broker.Host,
                    Port = broker.Port,
                    Rack = broker.Rack,
                };
            }
        }
        return [.. endpoints.Values];
    }

    // Groups consecutive partitions of the same topic.
    private static IEnumerable<FetchResponse.FetchableTopicResponse> GroupByTopic(
        IReadOnlyList<(FetchTarget Target, PartitionAnswer Answer)> reported
    )
    {
        for (int i = 0; i < reported.Count; )
        {
            FetchTarget first = reported[i].Target;
            List<PartitionAnswer> partitions = [];
            for (; i < reported.Count && reported[i].Target.Topic == first.Topic && reported[i].Target.TopicId == first.TopicId; i++)
            {
                partitions.Add(reported[i].Answer);
            }
            yield return new FetchResponse.FetchableTopicResponse
            {
                Topic = first.Topic ?? "",
                TopicId = first.TopicId,
                Partitions = partitions,
            };
        }
    }

    /// <summary>A response's reservation in the connection's memory budget.</summary>
    private sealed class Room(ByteBudget budget, long bytes) : IDisposable
    {
        public void Dispose() => budget.Return(bytes);
    }
}
