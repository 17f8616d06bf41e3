using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;
using StreamCoord.Client.Objects;
using StreamCoord.Processing;

namespace StreamCoord.Client.Tests.Objects;

[RunsIn(TestTier.Fast)]
public sealed class PlainDataTests
{
    [Fact]
    public void RecordsAndAutoProperties_AreNotReadBack()
    {
        var order = new Order(Guid.NewGuid(), DateTime.UnixEpoch, 1.5m, null, [new("a")], new() { Day = DayOfWeek.Friday });
        ObjectJson.Web.Write(order);

        Assert.True(PlainData.TestOf(ObjectJson.Web.Options.GetTypeInfo<Order>())?.Invoke(order));
    }

    [Fact]
    public void WhatOnlyLooksPlain_IsStillRefused()
    {
        AssertRefused<Line>(new GiftLine("a", "b"));
        AssertRefused<List<Line>>([new("a"), new GiftLine("a", "b")]);
        AssertRefused(new Line("half \ud83d"));
        AssertRefused(new Doubled(1));
        AssertRefused(new Swapped(1, 2));
        AssertRefused(new Counted { Count = 1 });
        AssertRefused(new Untyped(1));
    }

    [Fact]
    public void AState_IsRefused_IfItsCopyWouldBehaveDifferently()
    {
        var states = new ObjectJson(JsonSerializerOptions.Web, isState: true);
        (Line line, Note note) = (new("a"), new());

        states.Write<Line[]>([line, line]);

        Assert.Contains("referenced elsewhere", Assert.Throws<NotSupportedException>(() => states.Write<Note[]>([note, note])).Message);
        Assert.Contains("static instance", Assert.Throws<NotSupportedException>(() => states.Write(Note.Blank)).Message);
        Assert.Contains(
            "is a view",
            Assert.Throws<NotSupportedException>(() => states.Write<IList<int>>(new List<int>().AsReadOnly())).Message
        );
        Assert.Contains(".Seen", Assert.Throws<NotSupportedException>(() => states.Write(new Cache { Seen = 1 })).Message);
    }

    private static void AssertRefused<T>(T value) =>
        Assert.Throws<NotSupportedException>(() => Serdes.Json<T>().Write(value, new ArrayBufferWriter<byte>()));

    private record Line(string Item);

    private sealed record GiftLine(string Item, string Wish) : Line(Item);

    private sealed record Order(Guid Id, DateTime At, decimal Price, int? Count, List<Line> Lines, Note Note);

    private sealed record Untyped(object Value);

    private sealed class Note
    {
        public static Note Blank { get; } = new();

        public DayOfWeek Day { get; set; }
    }

    private sealed class Cache
    {
        [JsonIgnore]
        public int Seen { get; set; }
    }

    private sealed class Doubled(int count)
    {
        public int Count { get; } = 2 * count;
    }

    private sealed class Swapped(int one, int two)
    {
        public int One { get; } = two;

        public int Two { get; } = one;
    }

    private sealed class Counted
    {
        public int Count
        {
            get;
            set => field = value + 1;
        }
    }
}
