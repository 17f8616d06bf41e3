using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using StreamCoord.Client.Objects;
using StreamCoord.EventSourcing;

namespace StreamCoord.Client.Tests.Objects;

[RunsIn(TestTier.Fast)]
public sealed class ObjectJsonTests
{
    private static readonly JsonEventSerializer Events = new();

    [Fact]
    public void FieldsAndTuples_ComeBack()
    {
        var fields = new Fields(7)
        {
            Count = 2,
            Day = DayOfWeek.Monday,
            Scratch = 9,
        };

        Assert.Equal("""{"id":7,"count":2,"weekday":"Monday"}""", Encoding.UTF8.GetString(Events.Serialize(fields)));
        Assert.True(Copy(fields) is { Id: 7, Count: 2, Day: DayOfWeek.Monday, Scratch: 0 });
        Assert.Equal((1.5, 2L), Copy((Sum: 1.5, Count: 2L)));
        Assert.Equal(
            (1, 2, 3, 4, 5, 6, 7, "8"),
            Copy(new Box<(int, int, int, int, int, int, int, string)>((1, 2, 3, 4, 5, 6, 7, "8"))).Value
        );
    }

    [Fact]
    public void OnlyAnObjectsOwnCollections_AreFilled()
    {
        var document = new Document("d", ["alice"]) { Notes = { ["a"] = 1 }, Pages = { [2] = "two" } };

        Document copy = Copy(document);
        copy.Pages[3] = "three";

        Assert.Equal(["alice"], copy.Readers);
        Assert.Empty(new Document("other").Readers);
        Assert.Equal(1, (int?)copy.Notes["a"]);
        Assert.Equal([3, 2, 1], copy.Numbers);
        Assert.Throws<NotSupportedException>(() => Copy(new Box<SortedDictionary<int, string>>(document.Pages)));
    }

    [Fact]
    public void PropertiesWithoutAPublicSetter_ComeBack_AlsoFromPlainJson()
    {
        var cart = new Cart();
        cart.Add("pear");
        byte[] plain = JsonSerializer.SerializeToUtf8Bytes(cart, JsonSerializerOptions.Web);

        var read = (Cart)Events.Deserialize(plain, typeof(Cart));

        Assert.Equal(plain, Events.Serialize(cart));
        Assert.Equal((cart.Id, 1, "bag pear"), (read.Id, read.Changes, read.Summary));
        Assert.Equal(3, Copy(new Point(3)).X);
        Assert.Equal((0, 0), Events.Deserialize("{}"u8, typeof((int, int))));
    }

    [Fact]
    public void WhatTheConstructorHasMade_KeepsItsIdentity_ItsComparerAndItsViews()
    {
        Basket read = Copy(new Basket { All = { 1 }, Headers = { ["Key"] = 2 } });
        read.All.Add(3);

        Assert.Same(Basket.Round, read.Shape);
        Assert.Equal([1, 3], read.View);
        Assert.Equal(2, read.Headers["KEY"]);
        Assert.Empty(((Basket)Events.Deserialize("""{"all":null}"""u8, typeof(Basket))).All);
    }

    [Fact]
    public void WhatPlainJsonKeptWhole_KeepsItsBytes()
    {
        AssertSameBytes(new Key("ä<") { _region = 4 });
        AssertSameBytes(
            new
            {
                Day = DateOnly.MaxValue,
                At = DateTimeOffset.UnixEpoch,
                Id = Guid.NewGuid(),
                Price = 1.50m,
                Link = new Uri("urn:a"),
            }
        );
        AssertSameBytes<IReadOnlyList<int>>([1, 2]);
        AssertSameBytes(Enumerable.Range(0, 3).Select(number => $"{number}"));
        AssertSameBytes(ImmutableArray.Create(1, 2));
        AssertSameBytes<ISet<string>>(new HashSet<string>(["b", "a"], StringComparer.Ordinal));
        AssertSameBytes(new Dictionary<string, int>(StringComparer.Ordinal) { ["A"] = 1 });
        AssertSameBytes(new ConcurrentDictionary<int, int>(Enumerable.Range(0, 99).ToDictionary(number => number * 37)));
        AssertSameBytes(new byte[] { 1, 2, 3 }.AsMemory(1));
        AssertSameBytes(new JsonObject { ["a"] = 1 });
        AssertSameBytes<object>(JsonElement.Parse("""{ "a": [1] }"""));
        AssertSameBytes<Animal>(new Dog(3));
        AssertSameBytes(new Constant());
        AssertSameBytes(new Untyped());
        AssertSameBytes(new Names { All = { "A" } });
        AssertSameBytes(KeyValuePair.Create("a", (int?)null));
    }

    [Fact]
    public void WhatWouldNotComeBack_IsRefused_WithItsPath()
    {
        AssertRefused(new Box<Shape>(new Circle(2)), ".Value is a Circle, and would be read as a Shape");
        AssertRefused<Shape>(new Circle(2), "Shape is a Circle");
        AssertRefused(new Dictionary<string, Shape[]> { ["a"] = [new(), new Circle(0)] }, "[a][1] is a Circle");
        AssertRefused(new Box<object>(1), "would be read as a JsonElement");
        AssertRefused(new Box<IComparable>(1), "It cannot be read");
        AssertRefused(new Tally().Add(), "Tally._count would have another value");
        AssertRefused(new Page { Total = 3 }, "Page.Total would have another value");
        AssertRefused(new Window().Slide(), "Window._start would have another value");
        AssertRefused(new BigInteger(5), "would have another value");
        AssertRefused(new Stack<int>([1, 2]), "[0] would have another value");
        AssertRefused(new HashSet<string>(StringComparer.OrdinalIgnoreCase), "would lose its comparer");
    }

    [Fact]
    public void OwnOptions_AreUsedUnchecked() =>
        Assert.Equal("{}"u8.ToArray(), new JsonEventSerializer(JsonSerializerOptions.Web).Serialize(new Tally().Add()));

    private static T Copy<T>(T value)
        where T : notnull => (T)Events.Deserialize(Events.Serialize(value), typeof(T));

    private static void AssertSameBytes<T>(T value) =>
        Assert.Equal(
            JsonSerializer.Serialize(new Box<T>(value), JsonSerializerOptions.Web),
            Encoding.UTF8.GetString(Events.Serialize(new Box<T>(value)))
        );

    private static void AssertRefused<T>(T value, string cause) =>
        Assert.Contains(cause, Assert.Throws<NotSupportedException>(() => ObjectJson.Web.Write(value)).Message);

    private sealed record Box<T>(T Value);

    private record Shape;

    private sealed record Circle(int Radius) : Shape;

    [JsonDerivedType(typeof(Dog), "dog")]
    private abstract record Animal;

    private sealed record Dog(int Age) : Animal;

    private sealed class Fields(int id)
    {
        public readonly int Id = id;
        public int Count;

        [JsonPropertyName("weekday"), JsonConverter(typeof(JsonStringEnumConverter))]
        public DayOfWeek Day;

        [JsonIgnore]
        public int Scratch;
    }

    private class Entity
    {
        public Guid Id { get; } = Guid.NewGuid();

        public int Changes { get; private set; }

        protected void Change() => Changes++;
    }

    private sealed class Cart : Entity
    {
        private string? _cached;

        public List<string> Items { get; } = ["bag"];

        public string Summary => _cached ??= string.Join(' ', Items);

        public void Add(string item)
        {
            Items.Add(item);
            Change();
        }
    }

    private readonly struct Point(int x)
    {
        public int X { get; } = x;
    }

    private sealed class Key(string name)
    {
        public readonly int Length = name.Length;
        public int _region;

        public string Name => name;

        public int Region
        {
            get => _region;
            set => _region = value;
        }
    }

    private sealed class Constant
    {
        public Constant() => Self = this;

        public IComparable Kind { get; } = 1;

        [JsonIgnore]
        public Guid Instance { get; } = Guid.NewGuid();

        internal Constant Self { get; }
    }

    private sealed class Untyped
    {
        public object Kind { get; } = 1;
    }

    private sealed class Names
    {
        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public HashSet<string> All { get; } = new(StringComparer.OrdinalIgnoreCase);
    }

    private sealed class Basket
    {
        public Basket() => View = All.AsReadOnly();

        public static Circle Round { get; } = new(1);

        public Circle Shape { get; } = Round;

        public IReadOnlyList<int> View { get; }

        public List<int> All { get; } = [];

        public Dictionary<string, int> Headers { get; } = new(StringComparer.OrdinalIgnoreCase);
    }

    private sealed class Window : List<int>
    {
        private int _start;

        public int Start => _start;

        public Window Slide()
        {
            _start++;
            return this;
        }
    }

    private sealed class Tally
    {
        private int _count;

        public int Read() => _count;

        public Tally Add()
        {
            _count++;
            return this;
        }
    }

    private sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    private sealed class Document
    {
        private static readonly List<string> Nobody = [];

        [JsonConstructor]
        public Document(string name) => (Name, Numbers) = (name, Pages.Keys);

        public Document(string name, List<string> readers)
            : this(name) => Readers = readers;

        public string Name { get; }

        public List<string> Readers { get; } = Nobody;

        public JsonObject Notes { get; } = [];

        public IEnumerable<int> Numbers { get; }

        public SortedDictionary<int, string> Pages { get; } = new(Comparer<int>.Create((one, other) => other - one)) { [1] = "one" };
    }
}
