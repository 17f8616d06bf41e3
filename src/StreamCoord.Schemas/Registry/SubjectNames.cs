namespace StreamCoord.Schemas.Registry;

/// <summary>Subjects and their contexts: <c>:.context:subject</c>, or just <c>subject</c> in the default context.</summary>
internal static class SubjectNames
{
    public const string DefaultContext = ".";

    /// <summary>The scope of <c>/config</c> and <c>/mode</c>: the default context.</summary>
    public const string DefaultScope = ":.:";

    /// <summary>The scope above all contexts.</summary>
    public const string GlobalScope = ":.__GLOBAL:";

    /// <summary>Begins a prefix that applies to every context.</summary>
    public const string AnyContext = ":*:";

    public static bool IsQualified(string subject) => subject.StartsWith(":.", StringComparison.Ordinal);

    public static (string Context, string Name) Split(string subject) =>
        !IsQualified(subject) ? (DefaultContext, subject)
        : subject.IndexOf(':', 1) is > 0 and var end ? (subject[1..end], subject[(end + 1)..])
        : (subject[1..], "");

    public static string ContextOf(string subject) => Split(subject).Context;

    /// <summary>Returns the stored form. An unqualified subject is taken to be in the given context.</summary>
    public static string Qualify(string subject, string context = DefaultContext)
    {
        (context, string name) = IsQualified(subject) ? Split(subject) : (context, subject);
        return context == DefaultContext && name.Length > 0 && !IsQualified(name) ? name : $":{context}:{name}";
    }

    /// <summary>Accepts a context's name with or without its dot and colons.</summary>
    public static string ParseContext(string text) => text.Trim(':') is ['.', ..] name ? name : $".{text.Trim(':')}";

    /// <summary>Where a subject's config and mode come from, nearest first.</summary>
    public static string[] ScopesOf(string subject) => [subject, $":{ContextOf(subject)}:", GlobalScope];

    /// <summary>True for the name of a whole context, or of all contexts.</summary>
    public static bool IsScope(string subject) => Split(subject).Name.Length == 0;

    public static bool HasPrefix(string subject, string prefix)
    {
        (string context, string name) = Split(subject);
        (string wanted, string start) = prefix.StartsWith(AnyContext, StringComparison.Ordinal)
            ? (context, prefix[AnyContext.Length..])
            : Split(prefix);
        return context == wanted && name.StartsWith(start, StringComparison.Ordinal);
    }

    /// <summary>Checks the name of a subject that is written, or of a scope that is configured.</summary>
    public static void Check(string subject, bool mayBeGlobal)
    {
        if (
            subject.Any(char.IsControl)
            || Split(subject).Name is "__GLOBAL" or "__EMPTY"
            || (subject.StartsWith(GlobalScope, StringComparison.Ordinal) && !(mayBeGlobal && subject == GlobalScope))
        )
        {
            throw new RegistryException(RegistryError.InvalidSubject, $"The subject '{subject}' is reserved or has control characters.");
        }
    }
}
