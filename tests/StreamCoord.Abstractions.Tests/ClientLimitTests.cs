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
    public void WhatNoClientHasAskedFor_LeavesRoomForTheSmallestClients_AndIsBlamedOnNone()
    {
        var limit = new ClientLimit("producer ids", 1_000, "add memory", _time) { Measure = () => 2_000 };

        Assert.Equal(10, Enumerable.Range(0, 500).Count(_ => limit.TryAdd("leaker") is null));
        Assert.Equal(90, Enumerable.Range(0, 500).Count(client => limit.TryAdd($"{client}") is null));
        Assert.Contains("from a mirror", limit.Read().Warning, StringComparison.Ordinal);
    }

    [Fact]
    public void AClientFromAnotherSilo_KeepsWhatItHad_UpToHalfAsMuchAgain()
    {
        var limit = new ClientLimit("watches", 100, "add memory", _time);
        Assert.Null(limit.TryAdd("leaker", 80));

        Assert.Null(limit.TryAdd("other", 70, isMoving: true));
        Assert.NotNull(limit.TryAdd("other", 1, isMoving: true));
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
