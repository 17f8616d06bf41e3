using Microsoft.Extensions.Time.Testing;

namespace StreamCoord.Security.Tests.Quotas;

public sealed class UserTrafficTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void AnonymousClients_HaveThrottling_ButNoBytes()
    {
        var traffic = new UserTraffic(_time);

        traffic.AddIn("ANONYMOUS", 5);
        traffic.AddOut("idle", 0);
        traffic.AddThrottle("idle", TimeSpan.FromSeconds(-1));
        Assert.Empty(traffic.Collect());

        traffic.AddThrottle("ANONYMOUS", TimeSpan.FromSeconds(2));
        Assert.Equal([new("ANONYMOUS", null, null, TimeSpan.FromSeconds(2))], traffic.Collect());
    }

    [Fact]
    public void UsersBeyondTheLimit_ShareOneTotal_SoThatTheSumIsRight()
    {
        var traffic = new UserTraffic(_time);

        traffic.AddIn(new string('u', 1_025), 1);
        Parallel.For(0, 3 * 1_500, i => traffic.Add(QuotaKind.ProducerByteRate, $"user-{i % 1_500}", 10));

        IReadOnlyList<UserTotals> all = traffic.Collect();
        Assert.Equal(1_000, all.Count(user => user is { User: not null, BytesIn: 30, BytesOut: 0 }));
        Assert.Equal(new(null, 15_001, 0, TimeSpan.Zero), Assert.Single(all, user => user.User is null));
    }

    [Fact]
    public void AnIdleUser_IsForgottenAfterADay_AndMakesRoom()
    {
        var traffic = new UserTraffic(_time);
        for (int i = 0; i < UserTraffic.UsersMax; i++)
        {
            traffic.AddOut($"user-{i}", 1);
        }
        traffic.Collect();

        _time.Advance(TimeSpan.FromHours(25));
        Assert.Equal(1_000, traffic.Collect().Count);
        traffic.AddOut("user-7", 1);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal([new("user-7", 0, 2, TimeSpan.Zero)], traffic.Collect());

        traffic.AddIn("new", 3);
        Assert.Contains(new("new", 3, 0, TimeSpan.Zero), traffic.Collect());
    }
}
