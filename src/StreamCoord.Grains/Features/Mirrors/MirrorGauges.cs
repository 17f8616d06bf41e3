using StreamCoord.Figures;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Mirrors;

namespace StreamCoord.Grains.Mirrors;

/// <summary>The lag and the rates of each mirror that still copies.</summary>
internal sealed class MirrorGauges(ServiceTree tree, MirrorAdministration mirrors) : IGaugeSource
{
    public async Task<IReadOnlyList<Gauge>> MeasureAsync() =>
        [
            .. from mirror in await mirrors.DescribeAsync(await tree.ListAsync(MirrorStore.Root))
            where !mirror.IsPromoted
            let copied = mirror.Topics.Where(topic => topic.Step < MirrorStep.Sealing).ToArray()
            let lags = copied.Select(topic => topic.Lag).Append(mirror.ZNodes is { } znodes ? znodes.Lag : 0).ToArray()
            select new Gauge(GaugeNames.OfMirror(mirror.Name), mirror.IsDisconnected || lags.Contains(null) ? null : lags.Sum())
            {
                Topics = [.. copied.Select(topic => topic.Name)],
            },
        ];
}
