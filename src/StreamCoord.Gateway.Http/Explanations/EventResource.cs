using StreamCoord.Api.Models;
using StreamCoord.Events;
using StreamCoord.Gateway.Http.ZNodes;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.Explanations;

/// <summary>Lists the changes and decisions that the caller may see.</summary>
internal sealed class EventResource(IEventLog events, ITreeInspector tree, ZNodeRequests znodes)
{
    private const int ExplainedMax = 50;

    public async Task<Page<Change>> ListChangesAsync(HttpContext context)
    {
        Page<RecordedEvent> page = await ListAsync(context, EventPartition.Changes);
        return new Page<Change>([.. page.Items.Select(ToChange)], page.Total);

        Change ToChange(RecordedEvent recorded)
        {
            var change = new Change(
                recorded.TimestampMs,
                HttpOrigins.ToActor(recorded.Origin!),
                recorded.Text,
                new Subject(recorded.Kind, recorded.Name),
                null,
                null
            );
            return MaySeeState(context, recorded) ? change with { Before = recorded.Before, After = recorded.After } : change;
        }
    }

    public async Task<Page<Decision>> ListDecisionsAsync(HttpContext context)
    {
        Page<RecordedEvent> page = await ListAsync(context, EventPartition.Decisions);
        return new Page<Decision>([.. page.Items.Select(ToDecision)], page.Total);
    }

    /// <summary>Adds a subject's decisions to an explanation, which stays useful during an outage that also affects the events.</summary>
    public async Task<Explanation> CompleteAsync(Explanation explanation, string kind, string name)
    {
        try
        {
            IEnumerable<RecordedEvent> all = await ReadAsync(EventPartition.Decisions, withRoutine: kind == SubjectKinds.Session);
            return explanation with
            {
                Events = [.. all.Where(recorded => recorded.Name == name && recorded.Kind == kind).Take(ExplainedMax).Select(ToDecision)],
            };
        }
        catch (RequestException unavailable)
        {
            return explanation with { Evidence = [.. explanation.Evidence, unavailable.Error.Detail] };
        }
    }

    private static Decision ToDecision(RecordedEvent recorded) =>
        new(recorded.TimestampMs, new Subject(recorded.Kind, recorded.Name), recorded.Text);

    private static bool MaySeeState(HttpContext context, RecordedEvent recorded) =>
        recorded.Kind switch
        {
            SubjectKinds.Topic => context.AllowsTopic(AclOperation.DescribeConfigs, recorded.Name),
            SubjectKinds.Group => recorded.Topic is { } topic
                ? context.AllowsTopic(AclOperation.Describe, topic)
                : context.AllowsGroup(AclOperation.DescribeConfigs, recorded.Name),
            SubjectKinds.Broker => context.AllowsCluster(AclOperation.DescribeConfigs),
            _ => true,
        };

    private async Task<Page<RecordedEvent>> ListAsync(HttpContext context, EventPartition partition)
    {
        var query = ListQuery.Of(context);
        string? kind = RequestParameters.Query(context, "kind");
        string? except = RequestParameters.Query(context, "except");
        ZNodeCaller caller = await znodes.CallerAsync(context);
        return query.Apply(
            (await ReadAsync(partition, withRoutine: true)).Where(recorded =>
                (kind is null || recorded.Kind == kind) && recorded.Kind != except && MaySee(recorded)
            ),
            recorded =>
                $"{recorded.Text} {recorded.Kind} {recorded.Name} "
                + $"{recorded.Origin?.User} {recorded.Origin?.Address} {recorded.Origin?.Listener}"
        );

        bool MaySee(RecordedEvent recorded) =>
            recorded.Kind switch
            {
                SubjectKinds.Topic => context.AllowsTopic(AclOperation.Describe, recorded.Name),
                SubjectKinds.Group => context.AllowsGroup(AclOperation.Describe, recorded.Name),
                SubjectKinds.Quota or SubjectKinds.Subscription => context.AllowsCluster(AclOperation.DescribeConfigs),
                SubjectKinds.ZNode => tree.MaySee(caller, recorded.Name),
                // A denial can name any resource, so it is only for those who can grant access to all.
                SubjectKinds.User when recorded.Origin is null => context.AllowsCluster(AclOperation.Alter),
                _ => true,
            };
    }

    private async Task<IEnumerable<RecordedEvent>> ReadAsync(EventPartition partition, bool withRoutine)
    {
        try
        {
            IReadOnlyList<RecordedEvent> own = await events.ReadAsync(partition);
            IReadOnlyList<RecordedEvent> routine = withRoutine ? await events.ReadAsync(EventPartition.Routine) : [];
            return Merge(own, [.. routine.Where(recorded => recorded.Origin is null == (partition == EventPartition.Decisions))]);
        }
        catch (IOException failure)
        {
            throw new RequestException(GatewayErrors.Unavailable($"The recorded events cannot be read now. {failure.Brief()}"));
        }
    }

    private static IEnumerable<RecordedEvent> Merge(IReadOnlyList<RecordedEvent> left, RecordedEvent[] right)
    {
        for (int l = 0, r = 0; l < left.Count || r < right.Length; )
        {
            yield return r == right.Length || (l < left.Count && left[l].TimestampMs >= right[r].TimestampMs) ? left[l++] : right[r++];
        }
    }
}
