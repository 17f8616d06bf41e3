using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Tests.ZNodes;

namespace StreamCoord.Grains.Tests.Brokers;

/// <summary>A silo that cannot finish its startup is not healthy, even if it misses no member.</summary>
public sealed class MetadataStartTests
{
    [Fact]
    public async Task ALongStartup_IsAProblem_UntilItEnds()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        var time = new FakeTimeProvider();
        MetadataStart start = ActivatorUtilities.CreateInstance<MetadataStart>(silo.Services, time);
        Assert.Null(start.Problem);

        time.Advance(TimeSpan.FromSeconds(10));

        Assert.Contains("still starting", start.Problem, StringComparison.Ordinal);
        start.Complete();
        Assert.Null(start.Problem);
    }
}
