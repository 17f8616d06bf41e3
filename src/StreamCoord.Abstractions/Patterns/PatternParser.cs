using System.Text;

namespace StreamCoord.Patterns;

/// <summary>
/// Parses RE2's syntax. Only whole names are matched, so captures and greediness are checked and then ignored. Not thread-safe.
/// </summary>
internal sealed class PatternParser
{
    private const int DepthMax = 100;
    private const int Edge = PatternState.Edge;

    private readonly PatternReader _reader;
    private readonly HashSet<string> _groupNames = [];
    private Modes _modes;

    private PatternParser(string text) => _reader = new(text);

    [Flags]
    private enum Modes
    {
        None = 0,
        AnyCase = 1,
        Lines = 2,
        DotReadsNewline = 4,
        Ungreedy = 8,
    }

    /// <exception cref="FormatException">The pattern is invalid or too large.</exception>
    public static PatternPart Parse(string text)
    {
        if (text.Length > PatternPart.SizeMax)
        {
            throw new FormatException($"It has {text.Length} characters; the limit is {PatternPart.SizeMax}.");
        }
        var parser = new PatternParser(text);
        PatternPart whole = parser.ReadChoice(depth: 0);
        return parser._reader.TryTake(")") ? throw parser._reader.Fault("this parenthesis closes no group") : whole;
    }

    private PatternPart ReadChoice(int depth)
    {
        List<PatternPart> choices = [ReadSequence(depth)];
        while (_reader.TryTake("|"))
        {
            choices.Add(ReadSequence(depth));
        }
        return PatternPart.Choice(choices);
    }

    private PatternPart ReadSequence(int depth)
    {
        List<PatternPart> parts = [];
        bool followsRepetition = false;
        while (_reader.Rest is not ([] or ['|' or ')', ..]))
        {
            (int Min, int? Max)? repetition = _reader.TryTakeRepetition();
            if (repetition is not var (min, max))
            {
                parts.AddRange(ReadParts(depth));
            }
            else if (parts.Count == 0 || followsRepetition)
            {
                throw _reader.Fault("a repetition must follow a character, a class or a group");
            }
            else
            {
                parts[^1] = parts[^1].Repeat(min, max);
                _reader.TryTake("?");
            }
            followsRepetition = repetition is not null;
        }
        return PatternPart.Sequence(parts);
    }

    // A change of modes has no part, and quoted text has one for each character.
    private PatternPart[] ReadParts(int depth)
    {
        if (_reader.TryTake("("))
        {
            return ReadGroup(depth + 1);
        }
        if (_reader.TryTake(@"\Q"))
        {
            List<PatternPart> quoted = [];
            while (!_reader.Rest.IsEmpty && !_reader.TryTake(@"\E"))
            {
                quoted.Add(Literal(_reader.Take()));
            }
            return [.. quoted];
        }
        return [TryReadPlace() is { } place ? PatternPart.Place(place) : ReadCharacter()];
    }

    private PatternPart[] ReadGroup(int depth)
    {
        Modes outer = _modes;
        if (_reader.Rest is not ['?', '<', '=' or '!', ..] && (_reader.TryTake("?P<") || _reader.TryTake("?<")))
        {
            if (_reader.TryTakeUntil(">") is not [_, ..] name || !name.All(c => CharacterClasses.IsWord(c)) || !_groupNames.Add(name))
            {
                throw _reader.Fault("a group's name must be unique, and consist of letters, digits and underscores");
            }
        }
        else if (_reader.TryTake("?") && !ReadModes())
        {
            return [];
        }
        PatternPart inner = depth <= DepthMax ? ReadChoice(depth) : throw _reader.Fault($"more than {DepthMax} groups are nested");
        _modes = outer;
        return _reader.TryTake(")") ? [inner] : throw _reader.Fault("a group is not closed");
    }

    // Returns true if the modes begin a group, and false if they apply to the rest of the enclosing one.
    private bool ReadModes()
    {
        _modes |= ReadModeLetters();
        if (_reader.TryTake("-"))
        {
            Modes cleared = ReadModeLetters();
            _modes &= cleared == Modes.None ? throw _reader.Fault("a flag must follow the minus sign") : ~cleared;
        }
        return _reader.Take() switch
        {
            ':' => true,
            ')' => false,
            _ => throw _reader.Fault("RE2 has only the flags i, m, s and U, and no lookarounds"),
        };
    }

    private Modes ReadModeLetters()
    {
        Modes named = Modes.None;
        while (_reader.Rest is ['i' or 'm' or 's' or 'U', ..])
        {
            named |= _reader.Take() switch
            {
                'i' => Modes.AnyCase,
                'm' => Modes.Lines,
                's' => Modes.DotReadsNewline,
                _ => Modes.Ungreedy,
            };
        }
        return named;
    }

    private Func<int, int, bool>? TryReadPlace()
    {
        int border = _modes.HasFlag(Modes.Lines) ? '\n' : Edge;
        return _reader.TryTake("^") ? (before, _) => before == Edge || before == border
            : _reader.TryTake("$") ? (_, after) => after == Edge || after == border
            : _reader.TryTake(@"\A") ? (before, _) => before == Edge
            : _reader.TryTake(@"\z") ? (_, after) => after == Edge
            : _reader.TryTake(@"\b") ? (before, after) => CharacterClasses.IsWord(before) != CharacterClasses.IsWord(after)
            : _reader.TryTake(@"\B") ? (before, after) => CharacterClasses.IsWord(before) == CharacterClasses.IsWord(after)
            : null;
    }

    private PatternPart ReadCharacter()
    {
        bool readsNewline = _modes.HasFlag(Modes.DotReadsNewline);
        return _reader.TryTake(".") ? PatternPart.Character(character => readsNewline || character != '\n')
            : _reader.TryTake("[") ? ReadClass()
            : TryReadEscapedClass() is { } named ? PatternPart.Character(named)
            : Literal(_reader.TakeCharacter());
    }

    // A bracket in the first place is a member, and does not close the class.
    private PatternPart ReadClass()
    {
        bool isNegated = _reader.TryTake("^");
        List<Func<int, bool>> members = [];
        do
        {
            members.Add(TryReadPosixClass() ?? TryReadEscapedClass() ?? ReadRange());
        } while (!_reader.TryTake("]"));
        return PatternPart.Character(Test, members.Count);

        bool Test(int character)
        {
            foreach (Func<int, bool> member in members)
            {
                if (member(character))
                {
                    return !isNegated;
                }
            }
            return isNegated;
        }
    }

    private Func<int, bool> ReadRange()
    {
        int low = _reader.TakeCharacter();
        int high = _reader.Rest is not ['-', ']', ..] && _reader.TryTake("-") ? _reader.TakeCharacter() : low;
        return low <= high
            ? InModes(character => character >= low && character <= high)
            : throw _reader.Fault("a range ends before its first character");
    }

    private Func<int, bool>? TryReadPosixClass()
    {
        if (_reader.Rest is not ['[', ':', .. var rest] || !rest.Contains(":]", StringComparison.Ordinal))
        {
            return null;
        }
        _reader.TryTake("[:");
        bool isNegated = _reader.TryTake("^");
        string name = _reader.TryTakeUntil(":]")!;
        return InModes(CharacterClasses.OfPosix(name) ?? throw _reader.Fault($"there is no class [:{name}:]"), isNegated);
    }

    private Func<int, bool>? TryReadEscapedClass()
    {
        if (_reader.Rest is not ['\\', ('d' or 'D' or 's' or 'S' or 'w' or 'W' or 'p' or 'P') and var letter, ..])
        {
            return null;
        }
        _reader.TryTake($@"\{letter}");
        bool isNegated = char.IsAsciiLetterUpper(letter);
        if (CharacterClasses.OfPerl(letter) is { } perl)
        {
            return InModes(perl, isNegated);
        }
        string name = _reader.TryTake("{") ? _reader.TryTakeUntil("}") ?? "" : new Rune(_reader.Take()).ToString();
        (name, isNegated) = name is ['^', .. var positive] ? (positive, !isNegated) : (name, isNegated);
        return InModes(
            CharacterClasses.OfUnicode(name) ?? throw _reader.Fault($"'{name}' is not a general category of Unicode, such as L or Nd"),
            isNegated
        );
    }

    private PatternPart Literal(int expected) => PatternPart.Character(InModes(character => character == expected));

    // The other case joins a class before it is negated, so (?i)[[:^lower:]] has no letters.
    private Func<int, bool> InModes(Func<int, bool> test, bool isNegated = false)
    {
        Func<int, bool> cased = _modes.HasFlag(Modes.AnyCase) ? CharacterClasses.InAnyCase(test) : test;
        return isNegated ? character => !cased(character) : cased;
    }
}
