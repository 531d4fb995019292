using System.Numerics;
using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Extensions.Ids;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.EntityFrameworkCore;

/// <summary>Gives a property that is 0 a value from AkkaKv when its entity is added. See docs/using/ids.md.</summary>
public static class AkkaKvPropertyBuilderExtensions
{
    /// <summary>Takes the values from the application's <see cref="IIdGenerator"/>, which <c>AddAkkaKvIds</c> registers.</summary>
    public static PropertyBuilder<long> UseAkkaKvIds(this PropertyBuilder<long> property) =>
        Use(property, static context => ServiceOf<IIdGenerator>(context, "AddAkkaKvIds"));

    /// <summary>Takes the values in blocks from a sequence, through the application's <see cref="IAkkaKvClient"/>.</summary>
    /// <param name="property">A number that does not fit its type causes an <see cref="OverflowException"/>.</param>
    /// <param name="sequence">The key of the sequence. Properties may share one.</param>
    /// <param name="blockSize">1 to <see cref="IIdService.CountMax"/>.</param>
    /// <param name="startsAt">The smallest value. It must exceed the keys of the rows that did not come from the sequence.</param>
    /// <param name="bucket">A strong bucket that the client may read and write.</param>
    public static PropertyBuilder<T> UseAkkaKvHiLo<T>(
        this PropertyBuilder<T> property, string sequence, int blockSize = 100, long startsAt = 1, string bucket = "strong:sequences")
        where T : IBinaryInteger<T>
    {
        // EF Core shares a model between all applications in a process, and their clients may use different clusters.
        var generators = new ConditionalWeakTable<IAkkaKvClient, BlockIdGenerator>();
        return Use(property, context => generators.GetValue(
            ServiceOf<IAkkaKvClient>(context, "AddAkkaKvClient"),
            client => BlockIdGenerator.FromSequence(client.StrongBucket(bucket), sequence, blockSize, startsAt)));
    }

    // "Never" refers to the database: otherwise the providers create an identity column, which may refuse these values.
    private static PropertyBuilder<T> Use<T>(PropertyBuilder<T> property, Func<DbContext, IIdGenerator> generatorOf)
        where T : IBinaryInteger<T>
    {
        ArgumentNullException.ThrowIfNull(property);
        return property.ValueGeneratedNever().HasValueGenerator((_, _) => new IdValueGenerator<T>(generatorOf));
    }

    private static T ServiceOf<T>(DbContext context, string registration)
        where T : class =>
        context.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.ApplicationServiceProvider?.GetService<T>()
        ?? throw new InvalidOperationException(
            $"{context.GetType().Name} has no {typeof(T).Name}, so it cannot generate keys. Call {registration}, and create the context "
            + "with AddDbContext or UseApplicationServiceProvider.");
}
