namespace StreamCoord.Patterns;

/// <summary>A parsed part of a pattern. Its size is known, and limited, before any state is allocated. Immutable.</summary>
internal sealed class PatternPart
{
    /// <summary>Enough for several hundred names as alternatives. The costliest pattern then takes about 0.1 ms for a character.</summary>
    public const int SizeMax = 10_000;

    private readonly int _size;

    private PatternPart(long size, Func<List<PatternState>, int, int> add)
    {
        _size =
            size < SizeMax
                ? (int)Math.Max(size, 1)
                : throw new FormatException($"With its repetitions written out, it has {SizeMax} elements or more.");
        Add = add;
    }

    /// <summary>Adds the part's states, which lead to the given state, and returns the first of them.</summary>
    public Func<List<PatternState>, int, int> Add { get; }

    /// <summary>One character. The size is the number of ranges and classes that the test goes through.</summary>
    public static PatternPart Character(Func<int, bool> test, int size = 1) =>
        new(size, (states, next) => Append(states, new(next) { Reads = test, Steps = size }));

    public static PatternPart Place(Func<int, int, bool> test) => new(1, (states, next) => Append(states, new(next) { Requires = test }));

    public static PatternPart Sequence(List<PatternPart> parts) =>
        new(parts.Sum(part => (long)part._size), (states, next) =>
            Enumerable.Reverse(parts).Aggregate(next, (then, part) => part.Add(states, then))
        );

    public static PatternPart Choice(List<PatternPart> parts) =>
        new(parts.Sum(part => part._size + 1L) - 1, (states, next) =>
            parts.Select(part => part.Add(states, next)).Aggregate((one, other) => Append(states, new(one) { Other = other }))
        );

    /// <summary>Repeats the part. A null maximum stands for any number.</summary>
    /// <remarks>One repetition adds nothing to the size, so nesting it would make work that no limit counts.</remarks>
    public PatternPart Repeat(int min, int? max) => (min, max) == (1, 1) ? this : WriteOut(min, max);

    private PatternPart WriteOut(int min, int? max) =>
        new(max is { } most ? ((long)_size * most) + most - min : ((long)_size * Math.Max(min, 1)) + 1, (states, next) =>
        {
            (int first, int required) = (next, min);
            if (max is null)
            {
                int loop = Append(states, default);
                int body = Add(states, loop);
                states[loop] = new(body) { Other = next };
                (first, required) = (min == 0 ? loop : body, min - 1);
            }
            for (int optional = min; optional < max; optional++)
            {
                first = Append(states, new(Add(states, first)) { Other = next });
            }
            for (; required > 0; required--)
            {
                first = Add(states, first);
            }
            return first;
        });

    private static int Append(List<PatternState> states, PatternState state)
    {
        states.Add(state);
        return states.Count - 1;
    }
}
