using StreamCoord.Api.Models;
using StreamCoord.Figures;
using StreamCoord.Gateway.Http.Groups;
using StreamCoord.Gateway.Http.Mirrors;
using StreamCoord.Gateway.Http.Topics;
using StreamCoord.Mirrors;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary><c>GET /v1/series</c>: the figures of the cluster, a topic, a group, a mirror or the tier over time.</summary>
internal sealed class SeriesResource(IClusterFigures figures, IGaugeHistory gauges)
{
    private static readonly Dictionary<string, Func<FigurePoint, double?>> OfLogs = new()
    {
        ["records_in"] = point => point.Rates.RecordsIn,
        ["bytes_in"] = point => point.Rates.BytesIn,
        ["bytes_out"] = point => point.Rates.BytesOut,
        ["size_bytes"] = KnownLevel,
    };

    private static readonly Dictionary<string, Func<FigurePoint, double?>> OfGroups = new()
    {
        ["lag_records"] = KnownLevel,
        ["lag_seconds"] = KnownAge,
    };

    private static readonly Dictionary<string, Func<FigurePoint, double?>> OfQueues = new()
    {
        ["depth"] = KnownLevel,
        ["oldest_seconds"] = KnownAge,
        ["completed"] = point => point.Rates.RecordsIn,
        ["retries"] = point => point.Rates.BytesIn,
        ["failures"] = point => point.Rates.BytesOut,
    };

    public async Task<Series> GetAsync(HttpContext context)
    {
        try
        {
            return await ReadAsync(context, isWeek: RequestParameters.Choice(context, "range", "hour", "week") == "week");
        }
        catch (IOException failure)
        {
            throw new RequestException(GatewayErrors.Unavailable(failure.Message));
        }
    }

    private static double? KnownLevel(FigurePoint point) => point.Level < 0 || point.IsPartial ? null : point.Level;

    private static double? KnownAge(FigurePoint point) => point.IsAgeUnknown || point.IsPartial ? null : point.LagSeconds;

    // A step can end between the reads of two gauges, so the points are matched by their time.
    private static Series Join(params (string Name, FigureSeries Series, Func<FigurePoint, double?> Value)[] shown)
    {
        long[] timestamps = [.. shown[0].Series.Points.Select(point => point.TimestampMs)];
        return new Series(
            shown[0].Series.StepMs,
            timestamps,
            shown.ToDictionary(
                figure => figure.Name,
                figure =>
                {
                    Dictionary<long, double?> values = figure.Series.Points.ToDictionary(point => point.TimestampMs, figure.Value);
                    return Array.ConvertAll(timestamps, time =>
                        values.GetValueOrDefault(time) is { } value ? Math.Round(value, 3) : (double?)null
                    );
                }
            )
        );
    }

    private async Task<Series> ReadAsync(HttpContext context, bool isWeek)
    {
        switch
            (
                RequestParameters.Query(context, "topic"),
                RequestParameters.Query(context, "group"),
                RequestParameters.Query(context, "mirror"),
                RequestParameters.Choice(context, "tier", "false", "true") == "true"
            )

        {
            case (null, null, { } mirror, false):
                context.RequireCluster(AclOperation.Describe);
                await MirrorRoutes.CallAsync(context, (IMirrors mirrors) => mirrors.RunAsync(mirror, new(MirrorAction.Describe)));
                FigureSeries copy = (await gauges.ReadAsync([GaugeNames.OfMirror(mirror)], isWeek))[0];
                return Join(
                    ("lag_records", copy, KnownLevel),
                    ("records_in", copy, point => point.Rates.RecordsIn),
                    ("bytes_in", copy, point => point.Rates.BytesIn)
                );
            case (null, null, null, true):
                context.RequireCluster(AclOperation.Describe);
                IReadOnlyList<FigureSeries> tier = await gauges.ReadAsync(
                    [GaugeNames.TierLocal, GaugeNames.TierRemote, GaugeNames.TierPending],
                    isWeek
                );
                return Join(
                    ("local_bytes", tier[0], KnownLevel),
                    ("remote_bytes", tier[1], KnownLevel),
                    ("pending_bytes", tier[2], KnownLevel)
                );
            case (null, null, null, false):
                context.RequireCluster(AclOperation.Describe);
                return await ReadAsync(null, null, isWeek, OfLogs);
            case ({ } name, null, null, false):
                context.RequireTopic(AclOperation.Describe, RequestParameters.RequireValid(name));
                TopicFigures topic = await context.Create<TopicFiguresResource>().FindAsync(await figures.ReadAsync(), name);
                return TopicName.IsInternal(name)
                    ? throw new RequestException(GatewayErrors.NotFound($"'{name}' is an internal topic and has no figures over time."))
                    : await ReadAsync(topic.Topic.TopicId, null, isWeek, OfLogs);
            case (null, { } group, null, false):
                context.RequireGroup(AclOperation.Describe, group);
                ClusterSnapshot now = await figures.ReadAsync();
                if (now.AreGroupsIncomplete && !now.Groups.ContainsKey(group) && !now.Queues.ContainsKey(group))
                {
                    now = (await CoordinatorWait.ViewAllGroupsAsync(context)).Snapshot;
                }
                QueueLevels? queue = now.Queues.GetValueOrDefault(group);
                RequireAllTopics(
                    context,
                    group,
                    queue?.Starts ?? (await context.Create<GroupFiguresResource>().FindAsync(context, group)).Item2.Positions
                );
                Series series = await ReadAsync(null, group, isWeek, queue is null ? OfGroups : OfQueues);
                return queue is null
                    ? series
                    : await AddNewJobsAsync(
                        series,
                        queue.DepthByTopic.Keys.Select(now.Topics.GetValueOrDefault).OfType<TopicFigures>(),
                        isWeek
                    );
            default:
                throw new RequestException(GatewayErrors.InvalidRequest("Specify only one of topic, group, mirror and tier."));
        }
    }

    private async Task<Series> AddNewJobsAsync(Series queue, IEnumerable<TopicFigures> topics, bool isWeek)
    {
        List<FigurePoint> points = [];
        foreach (TopicFigures topic in topics)
        {
            points.AddRange((await figures.ReadSeriesAsync(topic.Topic.TopicId, null, isWeek)).Points);
        }
        ILookup<long, double> rates = points.ToLookup(point => point.TimestampMs, point => point.Rates.RecordsIn);
        double?[] added = [.. queue.Timestamps.Select(time => rates.Contains(time) ? Math.Round(rates[time].Sum(), 3) : (double?)null)];
        return queue with { Values = new Dictionary<string, double?[]>(queue.Values) { ["added"] = added } };
    }

    // The stored lag is one sum for all topics. The refusal must not name the hidden ones.
    private static void RequireAllTopics(HttpContext context, string group, IEnumerable<CommittedLag> lags)
    {
        if (
            context.Features.Get<HttpCaller>() is { } caller
            && !lags.All(lag => context.AllowsTopic(AclOperation.Describe, lag.Partition.Topic))
        )
        {
            throw caller.Refuse(ErrorCode.TopicAuthorizationFailed, $"some topics of the group '{group}'");
        }
    }

    private async Task<Series> ReadAsync(TopicId? topic, string? group, bool isWeek, Dictionary<string, Func<FigurePoint, double?>> shown)
    {
        FigureSeries series = await figures.ReadSeriesAsync(topic, group, isWeek);
        return Join([.. shown.Select(figure => (figure.Key, series, figure.Value))]);
    }
}
