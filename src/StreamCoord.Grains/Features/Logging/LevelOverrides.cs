using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using StreamCoord.Brokers;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Logging;

/// <summary>The log levels that were changed at run time. All logger factories of a silo share one. Thread-safe.</summary>
internal sealed class LevelOverrides : IPostConfigureOptions<LoggerFilterOptions>, IOptionsChangeTokenSource<LoggerFilterOptions>
{
    private const string Root = "root";

    // Kafka's names, in the order of LogLevel.
    private static readonly string[] Words = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF"];

    private readonly ConcurrentDictionary<string, bool> _categories = new();

    // Lets one change at a time replace the two fields below.
    private readonly Lock _changing = new();
    private volatile Dictionary<string, LogLevel> _levels = [];
    private volatile ConfigurationReloadToken _changed = new();

    string IOptionsChangeTokenSource<LoggerFilterOptions>.Name => Options.DefaultName;

    private SortedSet<string> Names =>
        new(
            [
                Root,
                .. from name in _categories.Keys
                from end in Enumerable.Range(1, name.Length)
                where end == name.Length || name[end] == '.'
                select name[..end],
            ],
            StringComparer.Ordinal
        );

    /// <summary>Notes that a logger exists.</summary>
    public void Add(string category) => _categories.TryAdd(category, true);

    /// <summary>Asks each logger what it writes, so that the list is true also where an app's own filters decide.</summary>
    public LoggerLevel[] Describe(ILoggerFactory loggers) =>
        [
            .. from name in Names
            let logger = loggers.CreateLogger(name)
            let disabled = Enum.GetValues<LogLevel>().TakeWhile(level => level != LogLevel.None && !logger.IsEnabled(level))
            select new LoggerLevel(name, Words[disabled.Count()], _levels.ContainsKey(name)),
        ];

    /// <summary>Returns why the changes are refused, or null.</summary>
    public string? Check(IEnumerable<ConfigChange> changes)
    {
        SortedSet<string> names = Names;
        return changes
            .Select(change =>
                !names.Contains(change.Name) ? $"There is no logger '{change.Name}'. 'streamcoord cluster log-levels' lists them."
                : change.Operation != ConfigOperation.Set ? $"The level of '{change.Name}' can only be set or deleted."
                : change.Value is { } word && Parse(word) is null ? $"'{word}' is not a log level. Use one of {string.Join(", ", Words)}."
                : null
            )
            .FirstOrDefault(problem => problem is not null);
    }

    /// <summary>Applies checked changes. They are in effect when this returns.</summary>
    public void Apply(IEnumerable<ConfigChange> changes)
    {
        lock (_changing)
        {
            Dictionary<string, LogLevel> levels = new(_levels);
            foreach (ConfigChange change in changes)
            {
                levels.Remove(change.Name);
                if (change.Value is { } word)
                {
                    levels.Add(change.Name, Parse(word)!.Value);
                }
            }
            ConfigurationReloadToken previous = _changed;
            (_levels, _changed) = (levels, new());
            previous.OnReload();
        }
    }

    public IChangeToken GetChangeToken() => _changed;

    // A namespace's level replaces the configured rules inside it. Shorter names come first, so that a change inside it stays.
    public void PostConfigure(string? name, LoggerFilterOptions options)
    {
        // A rule for a provider beats any rule for all of them, so each provider that has rules needs its own.
        string?[] providers = [.. options.Rules.Select(rule => rule.ProviderName).Append(null).Distinct()];
        foreach ((string logger, LogLevel level) in _levels.OrderBy(each => each.Key.Length))
        {
            string? category = logger == Root ? null : logger;
            foreach (LoggerFilterRule replaced in options.Rules.Where(rule => IsInside(rule.CategoryName, category)).ToArray())
            {
                options.Rules.Remove(replaced);
            }
            Array.ForEach(providers, provider => options.Rules.Add(new LoggerFilterRule(provider, category, level, filter: null)));
        }

        static bool IsInside(string? name, string? outer) =>
            name == outer || (outer is not null && name?.StartsWith($"{outer}.", StringComparison.Ordinal) == true);
    }

    // .NET's names are accepted too.
    private static LogLevel? Parse(string word) =>
        Enum.GetValues<LogLevel>()
            .Cast<LogLevel?>()
            .FirstOrDefault(level =>
                word.Equals(Words[(int)level!], StringComparison.OrdinalIgnoreCase)
                || word.Equals($"{level}", StringComparison.OrdinalIgnoreCase)
            );
}
