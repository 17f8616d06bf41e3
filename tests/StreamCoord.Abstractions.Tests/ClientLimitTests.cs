using Microsoft.Extensions.Time.Testing;
using StreamCoord.Memory;

namespace StreamCoord.Abstractions.Tests;

public sealed class ClientLimitTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void AClientThatLeaks_IsRefusedFirst_AndAllTogetherStayWithinTheLimit()
    {
        var limit = new ClientLimit("groups", 100, "add memory", _time);
        string[] clients = ["leaker", "second", "third", "fourth"];

        Assert.Equal(
            [80, 10, 10, 0],
            clients.Select(client => Enumerable.Range(0, 200).Count(_ => limit.TryAdd(client) is null)).ToArray()
        );
        Assert.Contains("About 80 are from leaker", limit.Read().Warning, StringComparison.Ordinal);
        limit.Release("leaker");
        Assert.Null(limit.TryAdd("fourth"));
    }

    [Fact]
    public void IdleGrains_AreKeptAgain_WhenTheEarlierOnesHaveEnded()
    {
        var idle = new IdleGrains(max: 1, _time);
        Assert.True(idle.TryKeep());
        Assert.False(idle.TryKeep());

        _time.Advance(IdleGrains.Period);

        Assert.True(idle.TryKeep());
    }

    [Fact]
    public void WhatHasExpired_NoLongerCounts()
    {
        var limit = new ClientLimit("groups", 100, "add memory", _time) { Measure = () => 0 };
        Assert.Null(limit.TryAdd("leaker", 80));
        Assert.NotNull(limit.TryAdd("leaker"));

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(new LimitUse(0, RefusedCount: 1, IsRefusing: false, Warning: null), limit.Read());
        Assert.Null(limit.TryAdd("other", 80));
        Assert.Null(limit.TryAdd("leaker"));
    }
}
