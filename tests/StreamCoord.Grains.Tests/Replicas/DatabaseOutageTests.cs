using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Grains.Replicas;

namespace StreamCoord.Grains.Tests.Replicas;

public sealed class DatabaseOutageTests
{
    [Fact]
    public void SilosThatNoticeAnOutageAtDifferentTimes_DescribeItAlike()
    {
        var time = new FakeTimeProvider();
        var first = new DatabaseOutage("database", time, NullLogger<DatabaseOutage>.Instance);
        var second = new DatabaseOutage("database", time, NullLogger<DatabaseOutage>.Instance);

        first.Failed("The connection was refused.");
        time.Advance(TimeSpan.FromSeconds(5));
        second.Failed("The connection timed out.");

        Assert.StartsWith("The database is unreachable.", first.Describe(), StringComparison.Ordinal);
        Assert.Equal(first.Describe(), second.Describe());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void AStoreThatOnlyServesReads_IsAProblem_WhileWritesKeepFailing(bool isRepaired)
    {
        var time = new FakeTimeProvider();
        var outage = new DatabaseOutage("database", time, NullLogger<DatabaseOutage>.Instance);
        outage.Written("The disk is full.");
        time.Advance(TimeSpan.FromSeconds(5));
        Assert.Null(outage.Describe());

        outage.Written("The disk is full.");
        outage.Answered();
        Assert.Matches("^The database refuses writes.* The disk is full", outage.Describe());

        outage.Written(isRepaired ? null : "The disk is full.");
        time.Advance(TimeSpan.FromMinutes(isRepaired ? 0 : 1));
        Assert.Null(outage.Describe());
    }
}
