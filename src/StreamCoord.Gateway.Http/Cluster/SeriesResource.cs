using StreamCoord.Api.Models;
using StreamCoord.Figures;
using StreamCoord.Gateway.Http.Groups;
using StreamCoord.Gateway.Http.Topics;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary><c>GET /v1/series</c>: the figures of the cluster, a topic or a group over time.</summary>
internal sealed class SeriesResource(IClusterFigures figures)
{
    private static readonly Dictionary<string, Func<FigurePoint, double>> OfLogs = new()
    {
        ["records_in"] = point => point.Rates.RecordsIn,
        ["bytes_in"] = point => point.Rates.BytesIn,
        ["bytes_out"] = point => point.Rates.BytesOut,
        ["size_bytes"] = point => point.Level,
    };

    private static readonly Dictionary<string, Func<FigurePoint, double>> OfGroups = new()
    {
        ["lag_records"] = point => point.Level,
        ["lag_seconds"] = point => point.LagSeconds,
    };

    private static readonly Dictionary<string, Func<FigurePoint, double>> OfQueues = new()
    {
        ["depth"] = point => point.Level,
        ["oldest_seconds"] = point => point.LagSeconds,
        ["completed"] = point => point.Rates.RecordsIn,
        ["retries"] = point => point.Rates.BytesIn,
        ["failures"] = point => point.Rates.BytesOut,
    };

    public async Task<Series> GetAsync(HttpContext context)
    {
        bool isWeek = RequestParameters.Choice(context, "range", "hour", "week") == "week";
        switch (RequestParameters.Query(context, "topic"), RequestParameters.Query(context, "group"))
        {
            case (null, null):
                context.RequireCluster(AclOperation.Describe);
                return await ReadAsync(null, null, isWeek, OfLogs);
            case ({ } name, null):
                context.RequireTopic(AclOperation.Describe, RequestParameters.RequireValid(name));
                TopicFigures topic = await context.Create<TopicFiguresResource>().FindAsync(await figures.ReadAsync(), name);
                return TopicName.IsInternal(name)
                    ? throw new RequestException(GatewayErrors.NotFound($"'{name}' is an internal topic and has no figures over time."))
                    : await ReadAsync(topic.Topic.TopicId, null, isWeek, OfLogs);
            case (null, { } group):
                context.RequireGroup(AclOperation.Describe, group);
                QueueLevels? queue = (await figures.ReadAsync()).Queues.GetValueOrDefault(group);
                RequireAllTopics(
                    context,
                    group,
                    queue?.Starts ?? (await context.Create<GroupFiguresResource>().FindAsync(context, group)).Item2.Lags
                );
                return await ReadAsync(null, group, isWeek, queue is null ? OfGroups : OfQueues);
            default:
                throw new RequestException(GatewayErrors.InvalidRequest("Specify either topic or group, not both."));
        }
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

    private async Task<Series> ReadAsync(TopicId? topic, string? group, bool isWeek, Dictionary<string, Func<FigurePoint, double>> shown)
    {
        try
        {
            (int stepMs, IReadOnlyList<FigurePoint> points) = await figures.ReadSeriesAsync(topic, group, isWeek);
            return new Series(
                stepMs,
                [.. points.Select(point => point.TimestampMs)],
                shown.ToDictionary(
                    figure => figure.Key,
                    figure => points.Select(point => (double?)Math.Round(figure.Value(point), 3)).ToArray()
                )
            );
        }
        catch (IOException failure)
        {
            throw new RequestException(GatewayErrors.Unavailable(failure.Message));
        }
    }
}
