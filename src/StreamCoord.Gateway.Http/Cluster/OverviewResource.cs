using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Figures;
using StreamCoord.Problems;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>The cluster and its brokers with their current figures.</summary>
internal static class OverviewResource
{
    public static async Task<Overview> GetAsync(HttpContext context)
    {
        FigureView view = await FigureView.OfAsync(context);
        TopicFigures[] topics = [.. view.Topics.Where(topic => !view.IsInternal(topic.Topic.Name))];
        return new Overview(
            ProblemView.For(context, context.RequestServices.GetRequiredService<IClusterProblems>().List(view.Snapshot)),
            topics.Length,
            view.Groups.Count(),
            topics.Sum(topic => topic.SizeBytes),
            FigureView.RatesOf(Throughput.Sum(topics.Select(topic => topic.Rates)))
        )
        {
            AreGroupsIncomplete = view.Snapshot.AreGroupsIncomplete,
            Unmeasured = topics.Sum(topic => topic.Logs.Count(log => log is null)),
        };
    }

    public static async Task<Page<BrokerSummary>> ListBrokersAsync(HttpContext context) =>
        ListQuery
            .Of(context)
            .Apply(
                (await FigureView.OfAsync(context)).ListBrokers(),
                broker => $"{broker.Id} {broker.Address} {broker.Rack}",
                ("id", broker => broker.Id),
                ("leaders", broker => broker.Leaders),
                ("disk_free_bytes", broker => broker.DiskFreeBytes)
            );
}
