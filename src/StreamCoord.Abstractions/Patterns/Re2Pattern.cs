using System.Buffers;
using System.Text;

namespace StreamCoord.Patterns;

/// <summary>
/// A client's regular expression in the syntax of RE2, which Kafka uses. It matches whole names. Immutable, and safe for concurrent use.
/// </summary>
/// <remarks>
/// A match follows all paths through the automaton at once, and remembers nothing. It takes at most <see cref="PatternPart.SizeMax"/>
/// steps for each character, so it needs no timeout, which would cause false mismatches on a busy machine.
/// </remarks>
internal sealed class Re2Pattern
{
    private const int Accepting = 0;

    /// <summary>About a second. Several hundred names as alternatives take a third of it for 10,000 topics.</summary>
    private const long StepsMax = 200_000_000;

    private readonly PatternState[] _states;
    private readonly int _start;

    private Re2Pattern(PatternPart whole)
    {
        List<PatternState> states = [new(Accepting) { Reads = _ => false }];
        _start = whole.Add(states, Accepting);
        _states = [.. states];
    }

    /// <summary>Parses a pattern. Returns an error message, or null on success.</summary>
    public static string? TryParse(string text, out Re2Pattern? pattern)
    {
        try
        {
            pattern = new Re2Pattern(PatternParser.Parse(text));
            return null;
        }
        catch (FormatException failure)
        {
            pattern = null;
            return failure.Message;
        }
    }

    /// <summary>Returns an error message if matching all these names would hold up a thread for too long, and otherwise null.</summary>
    public string? CheckCost(IEnumerable<string> names, long stepsMax = StepsMax)
    {
        long stepsLeft = stepsMax;
        if (names.Sum(name => name.Length + 1L) * _states.Sum(state => state.Steps) > stepsMax)
        {
            foreach (string name in names.TakeWhile(_ => stepsLeft >= 0))
            {
                Matches(name, ref stepsLeft);
            }
        }
        return stepsLeft < 0 ? "Matching it against all names would take too long. Use fewer repetitions and alternatives." : null;
    }

    public bool Matches(string name)
    {
        long unlimited = long.MaxValue;
        return Matches(name, ref unlimited);
    }

    private bool Matches(string name, ref long stepsLeft)
    {
        int count = _states.Length;
        int[] memory = ArrayPool<int>.Shared.Rent(3 * count);
        var walk = new Walk(_states, memory.AsSpan(0, count), memory.AsSpan(count, count), memory.AsSpan(2 * count, count));
        walk.Begin(_start);
        int previous = PatternState.Edge;
        foreach (Rune character in name.EnumerateRunes())
        {
            walk.Spread(previous, character.Value);
            if ((stepsLeft -= walk.Read(previous = character.Value)) < 0)
            {
                break;
            }
        }
        walk.Spread(previous, PatternState.Edge);
        bool matches = walk.Has(Accepting);
        ArrayPool<int>.Shared.Return(memory);
        return matches;
    }

    /// <summary>The states that the characters so far lead to.</summary>
    private ref struct Walk(PatternState[] states, Span<int> current, Span<int> former, Span<int> reachedIn)
    {
        // For each state, the last step that reached it. That keeps a state from being listed twice.
        private readonly Span<int> _reachedIn = reachedIn;
        private Span<int> _current = current;
        private Span<int> _former = former;
        private int _count;
        private int _step = 1;

        public readonly bool Has(int state) => _reachedIn[state] == _step;

        public void Begin(int start)
        {
            _reachedIn.Clear();
            Reach(start);
        }

        /// <summary>Adds the states that need no character, at the place between these two.</summary>
        public void Spread(int before, int after)
        {
            for (int i = 0; i < _count; i++)
            {
                PatternState state = states[_current[i]];
                if (state.Reads is null && (state.Requires?.Invoke(before, after) ?? true))
                {
                    Reach(state.Next);
                    Reach(state.Other ?? state.Next);
                }
            }
        }

        /// <summary>Returns the number of steps that it took.</summary>
        public int Read(int character)
        {
            int steps = 0;
            Span<int> from = _current;
            int count = _count;
            _current = _former;
            _former = from;
            (_count, _step) = (0, _step + 1);
            foreach (int index in from[..count])
            {
                steps += states[index].Steps;
                if (states[index].Reads?.Invoke(character) == true)
                {
                    Reach(states[index].Next);
                }
            }
            return steps;
        }

        private void Reach(int state)
        {
            if (!Has(state))
            {
                _reachedIn[state] = _step;
                _current[_count++] = state;
            }
        }
    }
}
